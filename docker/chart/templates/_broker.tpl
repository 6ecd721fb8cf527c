{{/* The template of the brokers' pods. It must not depend on `replicas`, so that scaling restarts none of them. */}}
{{- define "pyralog.brokerPod" -}}
{{- $name := include "pyralog.name" . -}}
{{- $derived := .Values.derived -}}
{{- $volumes := include "pyralog.settingVolumes" . | fromYaml -}}
{{- with .Values.scratchVolume -}}
  {{- $_ := set $volumes "scratch" (merge (dict "path" "/tmp") .) -}}
{{- end -}}
{{- with .Values.backupClaim -}}
  {{- $_ := set $volumes "backups" (dict "path" "/backups" "persistentVolumeClaim" (dict "claimName" .)) -}}
{{- end -}}
{{- if .Values.seeds -}}
  {{- $_ := set $volumes "seeds" (dict "path" "/etc/pyralog/seeds" "configMap" (dict "name" (printf "%s-seeds" $name))) -}}
{{- end -}}
{{- /* The cluster autoscaler does not otherwise move a pod that has an emptyDir. */ -}}
{{- $evictable := dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "run,scratch" -}}
metadata:
  labels: {{- merge dict .Values.podLabels (include "pyralog.labels" . | fromYaml) | toYaml | nindent 4 }}
  annotations: {{- merge dict .Values.podAnnotations $evictable | toYaml | nindent 4 }}
spec:
  {{- include "pyralog.podBasics" . | nindent 2 }}
  {{- /* As process 1, sleep ignores SIGTERM. */}}
  terminationGracePeriodSeconds: {{ empty .Values.maintenance | ternary (add .Values.restarts.maxWaitSeconds 30) 1 }}
  {{- include "pyralog.spreading" . | nindent 2 }}
  {{- if $derived.discovers }}
  initContainers:
    - name: discover
      {{- include "pyralog.containerBasics" . | nindent 6 }}
      command: [bash, /etc/pyralog/scripts/discover.sh]
      env:
        {{- if .Values.rackAwareness.enabled }}
        - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        - { name: RACK_LABEL, value: {{ quote .Values.rackAwareness.nodeLabel }} }
        {{- end }}
        {{- if $derived.findsBalancer }}
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: BALANCER_PATH, value: "namespaces/{{ .Release.Namespace }}/services/$(POD_NAME)-external" }
        {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        {{- pick $volumes "scripts" "run" | include "pyralog.mounts" | nindent 8 }}
        - { name: api, mountPath: /etc/pyralog/api, readOnly: true }
  {{- end }}
  containers:
    - name: pyralog
      {{- include "pyralog.containerBasics" . | nindent 6 }}
      {{- include "pyralog.brokerProcess" . | nindent 6 }}
      env: {{- include "pyralog.brokerVariables" . | nindent 8 }}
      {{- with .Values.extraEnvFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        {{- range $port, $number := $derived.ports }}
        - { name: {{ $port }}, containerPort: {{ $number }} }
        {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/kafka/data }
        {{- include "pyralog.mounts" $volumes | nindent 8 }}
  volumes:
    {{- include "pyralog.volumes" $volumes | nindent 4 }}
    {{- if $derived.discovers }}
    {{- /* Only the init container gets a token. */}}
    - name: api
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - configMap: { name: kube-root-ca.crt }
    {{- end }}
{{- end -}}

{{- define "pyralog.spreading" -}}
{{- $ownPods := dict "matchLabels" (include "pyralog.selector" . | fromYaml) -}}
affinity:
  {{- if .Values.affinity }}
  {{- toYaml .Values.affinity | nindent 2 }}
  {{- else }}
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ toJson $ownPods }} }
  {{- end }}
{{- with .Values.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ set (deepCopy .) "labelSelector" (.labelSelector | default $ownPods) | toJson }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* How the broker is started, probed and stopped. */}}
{{- define "pyralog.brokerProcess" -}}
{{- $scheme := .Values.derived.adminScheme -}}
{{- $adminUrl := printf "%s://localhost:%d" $scheme (int .Values.ports.admin) -}}
{{- $free := untilStep 9645 9652 1 -}}
{{- range .Values.derived.ports }}{{ $free = without $free (int .) }}{{ end -}}
readinessProbe:
  {{- if .Values.maintenance }}
  httpGet: { path: /syncz, port: admin, scheme: {{ upper $scheme }} }
  {{- else }}
  exec:
    command:
      - bash
      - /run/pyralog/ready.sh
      - {{ $adminUrl }}
      - {{ first $free | quote }}
      {{- /* With TLS settings of the user's own, curl might reject a certificate that the brokers accept. */}}
      {{- $hasOwnTls := keys .Values.config .Values.secretConfig | join "," | contains "ssl." }}
      {{- if and (hasSuffix "SSL" .Values.derived.protocols.controller) .Values.tls.secretName .Values.tls.caKey (not $hasOwnTls) }}
      - /etc/pyralog/tls/{{ .Values.tls.caKey }}
      {{- end }}
  {{- end }}
  periodSeconds: 2
  timeoutSeconds: 30
{{- if .Values.maintenance }}
command: [sleep, infinity]
{{- else }}
command: [bash, /etc/pyralog/scripts/start.sh]
args:
  {{- include "pyralog.settingArguments" . | nindent 2 }}
  {{- if .Values.seeds }}
  - --seed=/etc/pyralog/seeds/seeds.jsonl
  {{- end }}
startupProbe:
  httpGet: { path: /livez, port: admin, scheme: {{ upper $scheme }} }
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  httpGet: { path: /livez, port: admin, scheme: {{ upper $scheme }} }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
  terminationGracePeriodSeconds: 30
{{- with int .Values.restarts.maxWaitSeconds }}
lifecycle:
  preStop:
    exec:
      command:
        - timeout
        - {{ quote . }}
        - bash
        - /etc/pyralog/scripts/pre-stop.sh
        - {{ $adminUrl }}
        - {{ include "pyralog.name" $ }}-peers.{{ $.Release.Namespace }}
        - {{ $.Values.clusterDomain }}
        - {{ first $free | quote }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "pyralog.brokerVariables" -}}
{{- $name := include "pyralog.name" . -}}
{{- $derived := .Values.derived -}}
{{- $external := .Values.external -}}
- name: POD_NAME
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- name: POD_INDEX
  valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
- name: GENERATION
  valueFrom: { fieldRef: { fieldPath: "metadata.labels['pyralog/generation']" } }
- name: FOUNDING_NODES
  valueFrom: { configMapKeyRef: { name: {{ $name }}-founding, key: nodes } }
{{- if $derived.plansForLimit }}
- name: MEMORY_BYTES
  valueFrom: { resourceFieldRef: { resource: limits.memory, divisor: "1" } }
{{- end }}
- name: PYRALOG_BOOTSTRAP
  value: $(POD_NAME).{{ include "pyralog.domain" . }}:{{ $derived.ports.client }}
- name: CONTROLLER_ADDRESS
  value: $(POD_NAME).{{ include "pyralog.domain" . }}:{{ $derived.ports.controller }}
{{- if eq $derived.advertise "service" }}
- name: SERVICE_ADDRESS
  value: {{ $name }}-broker-$(POD_INDEX).{{ include "pyralog.serviceDomain" . }}:{{ $derived.ports.client }}
{{- end }}
{{- if $external.enabled }}
{{- if not $derived.findsBalancer }}
- name: EXTERNAL_HOSTS
  {{- if $external.addresses }}
  value: {{ join " " $external.addresses | quote }}
  {{- else if $external.domain }}
  value: $(POD_NAME).{{ $external.domain }}
  {{- else if eq $external.type "localhost" }}
  value: localhost
  {{- else }}
  valueFrom: { fieldRef: { fieldPath: status.hostIP } }
  {{- end }}
{{- end }}
- { name: EXTERNAL_PORTS, value: {{ $external.advertisedPorts | default (list $derived.firstExternalPort) | join " " | quote }} }
- { name: EXTERNAL_PORT_STEP, value: {{ quote $derived.externalPortStep }} }
{{- end }}
{{ include "pyralog.settingVariables" . }}
{{- end -}}
