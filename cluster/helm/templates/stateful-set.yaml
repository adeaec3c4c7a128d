{{- if and .Release.IsInstall (lt (int .Values.nodes) (int .Values.founders)) }}
{{- fail "nodes is less than founders: a new cluster waits for all of its founders" }}
{{- end }}
{{- if and (eq (int .Values.founders) 1) (gt (int .Values.nodes) 1) }}
{{- fail "a cluster with one founder can't grow: with a new volume, that pod would found a second cluster" }}
{{- end }}
{{- if not (include "seriatim.isRestoring" .) }}
{{- $ports := include "seriatim.ports" . | fromYaml }}
{{- $tlsSecret := include "seriatim.tlsSecret" . }}
{{- $preStopSeconds := 5 }}
{{- $spareSeconds := 5 -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
spec:
  serviceName: {{ include "seriatim.headless" . }}
  replicas: {{ .Values.nodes }}
  ordinals: { start: 1 }
  # No node is ready without a quorum, so all must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  {{- with .Values.updateStrategy }}
  {{- /* The null removes the API server's default, which OnDelete does not allow. */}}
  updateStrategy: {{ toJson (set (deepCopy .) "rollingUpdate" .rollingUpdate) }}
  {{- end }}
  selector:
    matchLabels: {{ include "seriatim.labels" . }}
  template:
    metadata:
      labels: {{ include "seriatim.allLabels" (list . "seriatim.labels" .Values.podLabels) }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      terminationGracePeriodSeconds: {{ add $preStopSeconds .Values.shutdownSeconds $spareSeconds }}
      {{- include "seriatim.pod" (list . "") | nindent 6 }}
      {{- include "seriatim.placement" (list . "seriatim.labels") | nindent 6 }}
      containers:
        - name: node
          image: {{ .Values.image | quote }}
          command: [seriatim-node]
          env:
            {{- include "seriatim.env" (list (include "seriatim.nodeEnv" .) .Values.env) | nindent 12 }}
          ports:
            {{- range $name, $port := $ports }}
            - { name: {{ $name }}, containerPort: {{ $port }} }
            {{- end }}
          # The HTTP port opens before the node reads its data, so a long start needs no own probe.
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            # The Service drops the pod meanwhile. At SIGTERM, the node hands its leaderships over.
            preStop:
              sleep: { seconds: {{ $preStopSeconds }} }
          resources: {{ toJson .Values.resources }}
          {{- include "seriatim.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/seriatim }
            - { name: credentials, mountPath: /etc/seriatim, readOnly: true }
            {{- if $tlsSecret }}
            - { name: tls, mountPath: /etc/seriatim-tls, readOnly: true }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        # The whole Secret, so that running nodes see new keys, such as cluster-secret.next.
        - name: credentials
          secret:
            secretName: {{ include "seriatim.credentialsSecret" . | quote }}
            defaultMode: 0440
        {{- if $tlsSecret }}
        {{- $authority := include "seriatim.authority" . | fromYaml }}
        - name: tls
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ quote $tlsSecret }}
                  items: [{ key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
              - secret:
                  name: {{ quote $authority.name }}
                  items: [{ key: {{ $authority.key }}, path: ca.crt }]
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "seriatim.claim" . | nindent 8 }}
{{- end }}
