{{- /* Selectors use these labels, and an upgrade can't change a selector. Add no version. */ -}}
{{- define "seriatim.labels" -}}
{ app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- define "seriatim.headless" }}{{ .Release.Name }}-nodes{{ end }}

{{- define "seriatim.ports" }}{ client: 7101, peer: 7201, http: 7301 }{{ end }}

{{- define "seriatim.sqsLabels" -}}
{ app.kubernetes.io/name: seriatim-sqs, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- define "seriatim.backupLabels" -}}
{ app.kubernetes.io/name: seriatim-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- define "seriatim.restoreLabels" -}}
{ app.kubernetes.io/name: seriatim-restore, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{- /* Takes the root, the template of the selector's labels, which win, and further labels. */ -}}
{{- define "seriatim.allLabels" }}
{{- $root := first . }}
{{- $all := dict }}
{{- range concat (list $root.Values.commonLabels) (slice . 2) (list (include (index . 1) $root | fromYaml)) }}
  {{- range $name, $value := . }}
    {{- if not (kindIs "invalid" $value) }}
      {{- $_ := set $all $name (kindIs "string" $value | ternary $value (toJson $value)) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{- /*
Takes the root and a key, and gives that section of the values with its defaults. With
`--reuse-values`, Helm uses the defaults of the previous chart, which may lack the section.
*/ -}}
{{- define "seriatim.section" }}
{{- $root := first . }}
{{- $section := get ($root.Files.Get "files/defaults.yaml" | fromYaml) (last .) }}
{{- range $key, $value := index $root.Values (last .) }}{{ $_ := set $section $key $value }}{{ end }}
{{- toJson $section }}
{{- end }}

{{- define "seriatim.serviceAccount" }}
{{- with .Values.serviceAccount }}
  {{- if .name }}{{ .name }}{{ else if .create }}{{ $.Release.Name }}{{ end }}
{{- end }}
{{- end }}

{{- define "seriatim.credentialsSecret" }}
{{- .Values.credentialsSecret | default (printf "%s-credentials" .Release.Name) }}
{{- end }}

{{- /* Empty if the certificates are in `credentialsSecret`. */ -}}
{{- define "seriatim.tlsSecret" }}
{{- with .Values.tls }}
  {{- if .secret }}{{ .secret }}{{ else if .issuerRef }}{{ $.Release.Name }}-tls{{ end }}
{{- end }}
{{- end }}

{{- /* The Secret and the key with the trusted authorities. */ -}}
{{- define "seriatim.authority" }}
{{- with include "seriatim.tlsSecret" . -}}
{ name: {{ $.Values.tls.authoritySecret | default . | quote }}, key: ca.crt }
{{- else -}}
{ name: {{ include "seriatim.credentialsSecret" . | quote }}, key: authority.pem }
{{- end }}
{{- end }}
