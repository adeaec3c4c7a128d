apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
spec:
  podSelector:
    matchLabels: {{ include "seriatim.labels" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "seriatim.labels" . }}
    - from: {{ toJson .Values.clientsFrom }}
      ports: [{ port: client }]
    {{- if (.Values.sqs).enabled }}
    - from:
        - podSelector:
            matchLabels: {{ include "seriatim.sqsLabels" . }}
      ports: [{ port: client }]
    {{- end }}
    {{- if (.Values.backup).to }}
    - from:
        - podSelector:
            matchLabels: {{ include "seriatim.backupLabels" . }}
      ports: [{ port: client }]
    {{- end }}
    {{- with .Values.httpFrom }}
    - from: {{ toJson . }}
      ports: [{ port: http }]
    {{- end }}
