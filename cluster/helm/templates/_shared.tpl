{{- /* Selectors use these labels, and an upgrade can't change a selector. Add no version. */ -}}
{{- define "seriatim.labels" -}}
{ app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- define "seriatim.headless" }}{{ .Release.Name }}-nodes{{ end }}

{{- define "seriatim.ports" }}{ client: 7101, peer: 7201, http: 7301 }{{ end }}

{{- define "seriatim.sqsLabels" -}}
{ app.kubernetes.io/name: seriatim-sqs, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}
