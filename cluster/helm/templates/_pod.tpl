{{- /* What all pods share. Takes the root, and a service account in place of the release's. */ -}}
{{- define "seriatim.pod" }}
{{- $root := first . }}
{{- $user := 10001 -}}
automountServiceAccountToken: false
# Service links are variables such as SERIATIM_PORT, which could pass for settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: {{ $user }}
  runAsGroup: {{ $user }}
  fsGroup: {{ $user }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
imagePullSecrets: {{ toJson $root.Values.imagePullSecrets }}
{{- with last . | default (include "seriatim.serviceAccount" $root) }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with $root.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "seriatim.containerSecurity" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- /* Where pods with a node's volume run. Takes the root, and the template of their labels. */ -}}
{{- define "seriatim.placement" }}
{{- $root := first . -}}
nodeSelector: {{ toJson $root.Values.nodeSelector }}
tolerations: {{ toJson $root.Values.tolerations }}
{{- if $root.Values.onePerMachine }}
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {{ include (last .) $root }}
{{- end }}
topologySpreadConstraints:
  - topologyKey: topology.kubernetes.io/zone
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{ include (last .) $root }}
{{- end }}

{{- define "seriatim.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: { storage: {{ .Values.storage.size }} }
{{- end }}
