{{- if include "seriatim.isRestoring" . }}
{{- $restore := .Values.restore }}
{{- $backup := include "seriatim.section" (list . "backup") | fromJson }}
{{- include "seriatim.checkLocation" (list $restore.from $backup) }}
{{- /* The newest backup can change between two Jobs. `toDate` gives the year 1 for other text. */}}
{{- $at := toDate "2006-01-02T15:04:05Z07:00" (toString $restore.at) }}
{{- if $at.IsZero }}{{ $at = toDate "2006-01-02T15:04Z07:00" (toString $restore.at) }}{{ end }}
{{- if or $at.IsZero ($at.After now) }}
{{- fail "restore.at must be a past time such as 2026-01-31T09:00:00Z, so that all nodes get the same backup: take it from `seriatim backup list`" }}
{{- end }}
{{- $args := list (printf "--at=%s" $restore.at) }}
{{- range $restore.topics }}{{ $args = append $args (printf "--topic=%v" .) }}{{ end }}
{{- if $restore.holdTimers }}{{ $args = append $args "--hold-timers" }}{{ end }}
{{- $labels := include "seriatim.allLabels" (list . "seriatim.restoreLabels") }}
{{- /* The volumes of the nodes may hold their settings. */}}
{{- range list "extraVolumes" "extraVolumeMounts" "env" }}
{{- $_ := set $backup . (concat (get $.Values . | default list) (get $backup . | default list) | uniq) }}
{{- end }}
{{- range $id := untilStep 1 (int (add1 .Values.founders)) 1 }}
{{- $pod := printf "%s-%d" $.Release.Name $id }}
{{- $identity := list (dict "name" "POD_NAME" "value" $pod) (dict "name" "SERIATIM_NODE_ID" "value" (toString $id)) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  labels: {{ include "seriatim.labels" $ }}
  # The claim leaves the chart when the StatefulSet takes it over.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  {{- include "seriatim.claim" $ | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "seriatim.restoreName" $ }}-{{ $id }}
  labels: {{ $labels }}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      restartPolicy: Never
      {{- include "seriatim.pod" (list $ $backup.serviceAccountName) | nindent 6 }}
      # A volume may stay on the machine or in the zone of its first pod.
      {{- include "seriatim.placement" (list $ "seriatim.restoreLabels") | nindent 6 }}
      containers:
        - name: restore
          image: {{ $.Values.image | quote }}
          command: [seriatim, backup, restore]
          args: {{ include "seriatim.literalArgs" (concat $args (list $restore.from)) }}
          env:
            {{- include "seriatim.env" (list (include "seriatim.nodeEnv" $) (concat $identity $backup.env)) | nindent 12 }}
          envFrom: {{ toJson $backup.envFrom }}
          resources: {{ toJson $.Values.resources }}
          {{- include "seriatim.containerSecurity" $ | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/seriatim }
            {{- include "seriatim.backupMounts" $backup | nindent 12 }}
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-{{ $pod }} } }
        {{- include "seriatim.backupVolumes" $backup | nindent 8 }}
{{- end }}
{{- else }}
{{- with $name := include "seriatim.installedRestoreName" . }}
{{- range until (int $.Values.founders) }}
{{- $job := lookup "batch/v1" "Job" $.Release.Namespace (printf "%s-%d" $name (add1 .)) }}
{{- if and $job (not ($job.status).succeeded) }}
{{- fail (printf "the restore is not complete, so the nodes can't start: see `kubectl logs job/%s`" $job.metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
