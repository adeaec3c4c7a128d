{{- /* One warning in each line. */ -}}
{{- define "seriatim.warnings" }}
{{- $defaults := .Files.Get "files/defaults.yaml" | fromYaml }}
{{- range $key, $value := omit .Values "global" }}
  {{- $known := get $defaults $key }}
  {{- if not (hasKey $defaults $key) }}
WARNING: The chart ignores the unknown value {{ quote $key }}.
  {{- else if and $known (kindIs "map" $known) (kindIs "map" $value) (ne $key "resources") }}
    {{- range keys $value | sortAlpha }}
      {{- if not (hasKey $known .) }}
WARNING: The chart ignores the unknown value {{ printf "%s.%s" $key . | quote }}.
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 }}
{{- if lt (int .Values.nodes) (int $before) }}
WARNING: nodes goes from {{ $before }} to {{ .Values.nodes }}, which stops the last pods. If their nodes are still members, set nodes={{ $before }} again, and run `seriatim node remove ID --wait` first.
{{- end }}
{{- if and (.Values.restore).from (not (include "seriatim.isRestoring" .)) }}
WARNING: The chart restores nothing, because this release has nodes or volumes already. Remove restore.from.
{{- end }}
{{- if and (.Values.podMonitor).enabled (not .Values.httpFrom) }}
WARNING: The network policy blocks Prometheus. Add it to httpFrom.
{{- end }}
{{- end }}
