{{- if (.Values.serviceAccount).create -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "seriatim.serviceAccount" . | quote }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
  annotations: {{ toJson (.Values.serviceAccount.annotations | default dict) }}
automountServiceAccountToken: false
{{- end }}
