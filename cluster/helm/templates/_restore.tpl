{{- /*
Not empty if the release has restore Jobs in place of its nodes. It never has both, and the pods of
the nodes know nothing of a restore. So a node that loses its volume can't get old data.

A restore begins only at an install without volumes, and lasts until `restore.from` is empty.
*/ -}}
{{- define "seriatim.isRestoring" }}
{{- if and (.Values.restore).from (not (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name)) }}
  {{- $isNew := .Release.IsInstall }}
  {{- range until (int .Values.nodes) }}
    {{- $claim := printf "data-%s-%d" $.Release.Name (add1 .) }}
    {{- $isNew = and $isNew (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim)) }}
  {{- end }}
  {{- if or $isNew (include "seriatim.installedRestoreName" .) }}true{{ end }}
{{- end }}
{{- end }}

{{- /* The prefix of the Jobs' names. A Job can't change, so corrected values need new Jobs. */ -}}
{{- define "seriatim.restoreName" -}}
{{ trunc 45 .Release.Name }}-restore-{{ toJson .Values | sha256sum | trunc 6 }}
{{- end }}

{{- /* The headless Service remembers it, so that other upgrades need no right to read Jobs. */ -}}
{{- define "seriatim.installedRestoreName" }}
{{- lookup "v1" "Service" .Release.Namespace (include "seriatim.headless" .) | dig "metadata" "annotations" "seriatim/restore" "" }}
{{- end }}
