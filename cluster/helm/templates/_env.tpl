{{- /*
Takes the chart's variables as YAML, and a list that overrides them. Each name occurs once, because
a server-side apply refuses duplicates. Kubernetes expands $(NAME) only from earlier variables, so
those that use an overridden one move behind it.
*/ -}}
{{- define "seriatim.env" }}
{{- $all := fromYamlArray (first .) }}
{{- range $given := last . }}
  {{- $own := deepCopy $given }}
  {{- $staying := list }}
  {{- $moving := list $own }}
  {{- range $other := $all }}
    {{- $moves := false }}
    {{- range $moving }}
      {{- $moves = or $moves (contains (printf "$(%s)" .name) (toString $other.value)) }}
    {{- end }}
    {{- if eq $other.name $own.name }}
      {{- if and (kindIs "string" $own.value) (kindIs "string" $other.value) }}
        {{- $_ := set $own "value" (replace (printf "$(%s)" $own.name) $other.value $own.value) }}
      {{- end }}
    {{- else if $moves }}
      {{- $moving = append $moving $other }}
    {{- else }}
      {{- $staying = append $staying $other }}
    {{- end }}
  {{- end }}
  {{- $all = concat $staying $moving }}
{{- end }}
{{- $lines := list }}
{{- range $all }}
  {{- $lines = append $lines (printf "- name: %s" (toYaml .name)) }}
  {{- range $key, $value := omit . "name" }}
    {{- /* `--set` turns 5 and true into a number and a boolean, which Kubernetes refuses here. */}}
    {{- if has (kindOf $value) (list "bool" "int64" "float64") }}{{ $value = toJson $value }}{{ end }}
    {{- $lines = append $lines (printf "  %s: %s" $key (toJson $value)) }}
  {{- end }}
{{- end }}
{{- join "\n" $lines }}
{{- end }}

{{- define "seriatim.nodeEnv" }}
{{- $ports := include "seriatim.ports" . | fromYaml }}
{{- $domain := printf "%s.$(POD_NAMESPACE).svc" (include "seriatim.headless" .) }}
{{- $service := printf "%s.$(POD_NAMESPACE).svc" .Release.Name }}
{{- $peers := list }}
{{- range until (int .Values.founders) }}
{{- $peers = append $peers (printf "%d=%s-%d.%s:%v" (add1 .) $.Release.Name (add1 .) $domain $ports.peer) }}
{{- end }}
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
  value: /var/lib/seriatim/data
{{- if include "seriatim.tlsSecret" . }}
- name: SERIATIM_TLS_CERTIFICATE_FILE
  value: /etc/seriatim-tls/tls.crt
- name: SERIATIM_TLS_KEY_FILE
  value: /etc/seriatim-tls/tls.key
- name: SERIATIM_TLS_AUTHORITY_FILE
  value: /etc/seriatim-tls/ca.crt
{{- else }}
- name: SERIATIM_TLS_CERTIFICATE_FILE
  value: /etc/seriatim/node-$(SERIATIM_NODE_ID).pem
- name: SERIATIM_TLS_KEY_FILE
  value: /etc/seriatim/node-$(SERIATIM_NODE_ID).key
- name: SERIATIM_TLS_AUTHORITY_FILE
  value: /etc/seriatim/authority.pem
{{- end }}
- name: SERIATIM_CLUSTER_SECRET_FILE
  value: /etc/seriatim/cluster-secret
- name: SERIATIM_ADMIN_TOKEN_FILE
  value: /etc/seriatim/admin-token
- name: SERIATIM_SHUTDOWN_MILLISECONDS
  value: {{ mul .Values.shutdownSeconds 1000 | quote }}
# For the command `seriatim` in the pod.
- name: SERIATIM_ENDPOINTS
  value: $(SERIATIM_ADVERTISE_CLIENT)
- name: SERIATIM_TLS_AUTHORITY
  value: $(SERIATIM_TLS_AUTHORITY_FILE)
{{- end }}
