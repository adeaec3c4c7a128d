# Generated from cluster/helm/values.yaml by `npx vitest run test/quick/docs --update`.
image: seriatim:dev
imagePullSecrets: []
nodes: 3
founders: 3
credentialsSecret: ""
tls:
  secret: ""
  issuerRef: {}
  dnsNames: []
  authoritySecret: ""
storage:
  size: 50Gi
  className: ""
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi
onePerMachine: true
zoneLabel: topology.kubernetes.io/zone
nodeSelector: {}
tolerations: []
podAnnotations: {}
podLabels: {}
extraVolumes: []
extraVolumeMounts: []
commonLabels: {}
priorityClassName: ""
serviceAccount:
  create: false
  name: ""
  annotations: {}
external:
  type: ""
  annotations: {}
clientsFrom: []
httpFrom: []
shutdownSeconds: 10
minReadySeconds: 40
updateStrategy: {}
env: []
backup:
  to: ""
  every: 5m
  keep: 7d
  tokenSecret: ""
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 2Gi
  claim: ""
  env: []
  envFrom: []
  serviceAccountName: ""
  extraVolumes: []
  extraVolumeMounts: []
restore:
  from: ""
  at: ""
  topics: []
  holdTimers: false
podMonitor:
  enabled: false
  tokenSecret: ""
  interval: 15s
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
sqs:
  enabled: false
  replicas: 1
  credentialsSecret: ""
  args: []
  resources:
    requests:
      cpu: 250m
      memory: 1Gi
    limits:
      memory: 1Gi
