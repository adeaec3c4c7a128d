{{- $ports := include "seriatim.ports" . | fromYaml -}}
{{- /* `helm template` prints no notes. */ -}}
{{- range include "seriatim.warnings" . | splitList "\n" | compact -}}
# {{ . }}
{{ end -}}
# The way in for clients inside the Kubernetes cluster.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
spec:
  selector: {{ include "seriatim.labels" . }}
  ports:
    {{- range $name, $port := omit $ports "peer" }}
    - { name: {{ $name }}, port: {{ $port }}, appProtocol: tcp }
    {{- end }}
---
# Gives each pod its name.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "seriatim.headless" . }}
  labels: {{ include "seriatim.allLabels" (list . "seriatim.labels") }}
  {{- if include "seriatim.isRestoring" . }}
  annotations: { seriatim/restore: {{ include "seriatim.restoreName" . }} }
  {{- end }}
spec:
  clusterIP: None
  # Nodes must reach each other before they can be ready.
  publishNotReadyAddresses: true
  selector: {{ include "seriatim.labels" . }}
  ports:
    {{- range $name, $port := $ports }}
    - { name: {{ $name }}, port: {{ $port }}, appProtocol: tcp }
    {{- end }}
{{- with .Values.external }}
{{- if .type }}
---
# The way in for clients outside. It never offers the HTTP port.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-external
  labels: {{ include "seriatim.allLabels" (list $ "seriatim.labels") }}
  annotations: {{ toJson (.annotations | default dict) }}
spec:
  type: {{ .type }}
  selector: {{ include "seriatim.labels" $ }}
  ports:
    - { name: client, port: {{ $ports.client }}, appProtocol: tcp }
{{- end }}
{{- end }}
