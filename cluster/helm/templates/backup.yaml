{{- if and (.Values.backup).to (not (include "seriatim.isRestoring" .)) }}
{{- $backup := include "seriatim.section" (list . "backup") | fromJson }}
{{- include "seriatim.checkLocation" (list $backup.to $backup) }}
{{- $args := list $backup.to (printf "--every=%s" $backup.every) }}
{{- with $backup.keep }}{{ $args = append $args (printf "--keep=%s" .) }}{{ end }}
{{- $authority := include "seriatim.authority" . | fromYaml }}
{{- $labels := include "seriatim.allLabels" (list . "seriatim.backupLabels") -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ $labels }}
spec:
  replicas: 1
  # Only one backup at a time can write to a location.
  strategy: { type: Recreate }
  selector:
    matchLabels: {{ include "seriatim.backupLabels" . }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      {{- include "seriatim.pod" (list . $backup.serviceAccountName) | nindent 6 }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: backup
          image: {{ .Values.image | quote }}
          command: [seriatim, backup, create]
          args: {{ include "seriatim.literalArgs" $args }}
          env:
            {{- include "seriatim.env" (list (include "seriatim.backupEnv" .) $backup.env) | nindent 12 }}
          envFrom: {{ toJson $backup.envFrom }}
          resources: {{ toJson $backup.resources }}
          {{- include "seriatim.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - { name: credentials, mountPath: /etc/seriatim, readOnly: true }
            {{- include "seriatim.backupMounts" $backup | nindent 12 }}
      volumes:
        # The pod sees no other keys of these Secrets.
        - name: credentials
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ quote $authority.name }}
                  items: [{ key: {{ $authority.key }}, path: authority.pem }]
              - secret:
                  name: {{ $backup.tokenSecret | default (printf "%s-backup" .Release.Name) | quote }}
                  items: [{ key: token, path: token }]
        {{- include "seriatim.backupVolumes" $backup | nindent 8 }}
{{- end }}
