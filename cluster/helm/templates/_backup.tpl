{{- /* Takes a location and the section `backup`. Another path would vanish with its pod. */ -}}
{{- define "seriatim.checkLocation" }}
{{- $location := first . }}
{{- $isOnClaim := and (last .).claim (regexMatch "^/backups(/|$)" (clean $location)) }}
{{- if not (or $isOnClaim (hasPrefix "s3://" $location)) }}
  {{- fail (printf "%q is no place for backups: use s3://BUCKET/PATH, or /backups/PATH with backup.claim" $location) }}
{{- end }}
{{- end }}

{{- /* A list of arguments in which Kubernetes expands nothing. */ -}}
{{- define "seriatim.literalArgs" }}{{ toJson . | replace "$" "$$" }}{{ end }}

{{- /* This and the next template take the section `backup`. */ -}}
{{- define "seriatim.backupMounts" -}}
- { name: backup-scratch, mountPath: /tmp }
{{- if .claim }}
- { name: backups, mountPath: /backups }
{{- end }}
{{- range .extraVolumeMounts }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "seriatim.backupVolumes" -}}
- { name: backup-scratch, emptyDir: {} }
{{- with .claim }}
- { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
{{- end }}
{{- range .extraVolumes }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "seriatim.backupEnv" -}}
- name: POD_NAMESPACE
  valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
- name: SERIATIM_ENDPOINTS
  value: {{ .Release.Name }}.$(POD_NAMESPACE).svc:{{ (include "seriatim.ports" . | fromYaml).client }}
- name: SERIATIM_TLS_AUTHORITY
  value: /etc/seriatim/authority.pem
- name: SERIATIM_TOKEN_FILE
  value: /etc/seriatim/token
{{- end }}
