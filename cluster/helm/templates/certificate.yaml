{{- if (.Values.tls).issuerRef -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
spec:
  secretName: {{ include "seriatim.tlsSecret" . | quote }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
  commonName: seriatim-node-1
  dnsNames:
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc
    {{- /* With spare names, a new pod need not wait for a new certificate. */}}
    {{- range until (int (max .Values.nodes 9)) }}
    - seriatim-node-{{ add1 . }}
    - {{ $.Release.Name }}-{{ add1 . }}.{{ include "seriatim.headless" $ }}.{{ $.Release.Namespace }}.svc
    {{- end }}
    {{- range .Values.tls.dnsNames }}
    - {{ quote . }}
    {{- end }}
{{- end }}
