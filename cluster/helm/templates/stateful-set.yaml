{{- if and .Release.IsInstall (lt (int .Values.nodes) (int .Values.founders)) }}
{{- fail "nodes is less than founders: a new cluster waits for all of its founders" }}
{{- end }}
{{- if and (eq (int .Values.founders) 1) (gt (int .Values.nodes) 1) }}
{{- fail "a cluster with one founder can't grow: with a new volume, that pod would found a second cluster" }}
{{- end }}
{{- $ports := include "seriatim.ports" . | fromYaml }}
{{- $domain := printf "%s.$(POD_NAMESPACE).svc" (include "seriatim.headless" .) }}
{{- $service := printf "%s.$(POD_NAMESPACE).svc" .Release.Name }}
{{- $peers := list }}
{{- range until (int .Values.founders) }}
{{- $peers = append $peers (printf "%d=%s-%d.%s:%v" (add1 .) $.Release.Name (add1 .) $domain $ports.peer) }}
{{- end }}
{{- $data := "/var/lib/seriatim" }}
{{- $credentials := "/etc/seriatim" }}
{{- $user := 10001 }}
{{- $preStopSeconds := 5 }}
{{- $spareSeconds := 5 -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.labels" . }}
spec:
  serviceName: {{ include "seriatim.headless" . }}
  replicas: {{ .Values.nodes }}
  ordinals: { start: 1 }
  # No node is ready without a quorum, so all must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels: {{ include "seriatim.labels" . }}
  template:
    metadata:
      labels: {{ include "seriatim.labels" . }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      automountServiceAccountToken: false
      # Service links are variables such as SERIATIM_PORT, which could pass for settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add $preStopSeconds .Values.shutdownSeconds $spareSeconds }}
      securityContext:
        runAsNonRoot: true
        runAsUser: {{ $user }}
        runAsGroup: {{ $user }}
        fsGroup: {{ $user }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.onePerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "seriatim.labels" . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "seriatim.labels" . }}
      containers:
        - name: node
          image: {{ .Values.image | quote }}
          command: [seriatim-node]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: SERIATIM_NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: SERIATIM_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            {{- with .Values.zoneLabel }}
            - name: SERIATIM_DEFAULT_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['{{ . }}']" } }
            {{- end }}
            - name: SERIATIM_PEERS
              value: {{ join "," $peers }}
            {{- range $name, $port := $ports }}
            - name: SERIATIM_LISTEN_{{ upper $name }}
              value: 0.0.0.0:{{ $port }}
            {{- end }}
            {{- range $name, $port := omit $ports "http" }}
            - name: SERIATIM_ADVERTISE_{{ upper $name }}
              value: $(POD_NAME).{{ $domain }}:{{ $port }}
            {{- end }}
            # Only a node that asks for no credentials checks these names.
            - name: SERIATIM_HTTP_HOST_NAMES
              value: {{ .Release.Name }},{{ $service }},{{ $service }}.cluster.local,$(POD_NAME).{{ $domain }}
            - name: SERIATIM_DATA_DIRECTORY
              value: {{ $data }}/data
            - name: SERIATIM_TLS_CERTIFICATE_FILE
              value: {{ $credentials }}/node-$(SERIATIM_NODE_ID).pem
            - name: SERIATIM_TLS_KEY_FILE
              value: {{ $credentials }}/node-$(SERIATIM_NODE_ID).key
            - name: SERIATIM_TLS_AUTHORITY_FILE
              value: {{ $credentials }}/authority.pem
            - name: SERIATIM_CLUSTER_SECRET_FILE
              value: {{ $credentials }}/cluster-secret
            - name: SERIATIM_ADMIN_TOKEN_FILE
              value: {{ $credentials }}/admin-token
            - name: SERIATIM_SHUTDOWN_MILLISECONDS
              value: {{ mul .Values.shutdownSeconds 1000 | quote }}
            # For the command `seriatim` in the pod.
            - name: SERIATIM_ENDPOINTS
              value: $(SERIATIM_ADVERTISE_CLIENT)
            - name: SERIATIM_TLS_AUTHORITY
              value: $(SERIATIM_TLS_AUTHORITY_FILE)
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: {{ $data }} }
            - { name: credentials, mountPath: {{ $credentials }}, readOnly: true }
      volumes:
        - name: credentials
          secret:
            secretName: {{ .Values.credentialsSecret | default (printf "%s-credentials" .Release.Name) }}
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
