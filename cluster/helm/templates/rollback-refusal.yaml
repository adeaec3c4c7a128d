{{- if include "seriatim.isRestoring" . -}}
# A rollback to this revision would replace the running nodes with restore Jobs.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-refuses-rollback-to-restore
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-failed
spec:
  restartPolicy: Never
  {{- include "seriatim.pod" (list . "") | nindent 2 }}
  containers:
    - name: refusal
      image: {{ .Values.image | quote }}
      command: ["false"]
      {{- include "seriatim.containerSecurity" . | nindent 6 }}
{{- end }}
