# Rendered from cluster/helm by `npx vitest run kubernetes --update`. See docs/operating/kubernetes.md.
---
# Source: seriatim/templates/network-policy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: seriatim
  labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
    - from: []
      ports: [{ port: client }]
---
# Source: seriatim/templates/disruption-budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: seriatim
  labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
spec:
  # Any two nodes may be the majority of a partition, however large the cluster is.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
---
# Source: seriatim/templates/services.yaml
# The way in for clients inside the Kubernetes cluster.
apiVersion: v1
kind: Service
metadata:
  name: seriatim
  labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
spec:
  selector: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
  ports:
    - { name: client, port: 7101, appProtocol: tcp }
    - { name: http, port: 7301, appProtocol: tcp }
---
# Source: seriatim/templates/services.yaml
# Gives each pod its name.
apiVersion: v1
kind: Service
metadata:
  name: seriatim-nodes
  labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
spec:
  clusterIP: None
  # Nodes must reach each other before they can be ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
  ports:
    - { name: client, port: 7101, appProtocol: tcp }
    - { name: http, port: 7301, appProtocol: tcp }
    - { name: peer, port: 7201, appProtocol: tcp }
---
# Source: seriatim/templates/stateful-set.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: seriatim
  labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
spec:
  serviceName: seriatim-nodes
  replicas: 3
  ordinals: { start: 1 }
  # No node is ready without a quorum, so all must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 40
  selector:
    matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
  template:
    metadata:
      labels: {"app.kubernetes.io/instance":"seriatim","app.kubernetes.io/name":"seriatim"}
      annotations: {}
    spec:
      terminationGracePeriodSeconds: 20
      automountServiceAccountToken: false
      # Service links are variables such as SERIATIM_PORT, which could pass for settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      imagePullSecrets: []
      nodeSelector: {}
      tolerations: []
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: seriatim, app.kubernetes.io/instance: "seriatim" }
      containers:
        - name: node
          image: "seriatim:dev"
          command: [seriatim-node]
          env:
            - name: POD_NAME
              valueFrom: {"fieldRef":{"fieldPath":"metadata.name"}}
            - name: POD_NAMESPACE
              valueFrom: {"fieldRef":{"fieldPath":"metadata.namespace"}}
            - name: SERIATIM_NODE_ID
              valueFrom: {"fieldRef":{"fieldPath":"metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: SERIATIM_MACHINE
              valueFrom: {"fieldRef":{"fieldPath":"spec.nodeName"}}
            - name: SERIATIM_DEFAULT_ZONE
              valueFrom: {"fieldRef":{"fieldPath":"metadata.labels['topology.kubernetes.io/zone']"}}
            - name: SERIATIM_PEERS
              value: "1=seriatim-1.seriatim-nodes.$(POD_NAMESPACE).svc:7201,2=seriatim-2.seriatim-nodes.$(POD_NAMESPACE).svc:7201,3=seriatim-3.seriatim-nodes.$(POD_NAMESPACE).svc:7201"
            - name: SERIATIM_LISTEN_CLIENT
              value: "0.0.0.0:7101"
            - name: SERIATIM_LISTEN_HTTP
              value: "0.0.0.0:7301"
            - name: SERIATIM_LISTEN_PEER
              value: "0.0.0.0:7201"
            - name: SERIATIM_ADVERTISE_CLIENT
              value: "$(POD_NAME).seriatim-nodes.$(POD_NAMESPACE).svc:7101"
            - name: SERIATIM_ADVERTISE_PEER
              value: "$(POD_NAME).seriatim-nodes.$(POD_NAMESPACE).svc:7201"
            - name: SERIATIM_HTTP_HOST_NAMES
              value: "seriatim,seriatim.$(POD_NAMESPACE).svc,seriatim.$(POD_NAMESPACE).svc.cluster.local,$(POD_NAME).seriatim-nodes.$(POD_NAMESPACE).svc"
            - name: SERIATIM_DATA_DIRECTORY
              value: "/var/lib/seriatim/data"
            - name: SERIATIM_TLS_CERTIFICATE_FILE
              value: "/etc/seriatim/node-$(SERIATIM_NODE_ID).pem"
            - name: SERIATIM_TLS_KEY_FILE
              value: "/etc/seriatim/node-$(SERIATIM_NODE_ID).key"
            - name: SERIATIM_TLS_AUTHORITY_FILE
              value: "/etc/seriatim/authority.pem"
            - name: SERIATIM_CLUSTER_SECRET_FILE
              value: "/etc/seriatim/cluster-secret"
            - name: SERIATIM_ADMIN_TOKEN_FILE
              value: "/etc/seriatim/admin-token"
            - name: SERIATIM_SHUTDOWN_MILLISECONDS
              value: "10000"
            - name: SERIATIM_ENDPOINTS
              value: "$(SERIATIM_ADVERTISE_CLIENT)"
            - name: SERIATIM_TLS_AUTHORITY
              value: "$(SERIATIM_TLS_AUTHORITY_FILE)"
          ports:
            - { name: client, containerPort: 7101 }
            - { name: http, containerPort: 7301 }
            - { name: peer, containerPort: 7201 }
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
              sleep: { seconds: 5 }
          resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"1","memory":"2Gi"}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/seriatim }
            - { name: credentials, mountPath: /etc/seriatim, readOnly: true }
      volumes:
        # The whole Secret, so that running nodes see new keys, such as cluster-secret.next.
        - name: credentials
          secret:
            secretName: "seriatim-credentials"
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 50Gi }
