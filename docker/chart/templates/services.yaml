{{- include "pyralog.prepare" . -}}
{{- $name := include "pyralog.name" . -}}
# Gives each pod a DNS name, also before it is ready: brokers must reach each other to become so.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "pyralog.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := omit .Values.ports "external" }}
    - name: {{ $port }}
      port: {{ $number }}
    {{- end }}
---
# The bootstrap address of clients, and the HTTP ports, which any broker can serve.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  selector: {{- include "pyralog.selector" . | nindent 4 }}
  ports:
    {{- range $port, $number := pick .Values.ports "client" "registry" "rest" }}
    - name: {{ $port }}
      port: {{ $number }}
    {{- end }}
---
# Lists the pods of the current generation for scripts/generation.sh.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-current
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "pyralog.selector" . | nindent 4 }}
    pyralog/generation: {{ quote .Values.derived.generation }}
  ports:
    - name: client
      port: {{ .Values.ports.client }}
{{- if not .Values.restarts.force }}
---
# Lists the pods for scripts/pre-stop.sh, which does not wait without it.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "pyralog.selector" . | nindent 4 }}
  ports:
    - name: client
      port: {{ .Values.ports.client }}
{{- end }}
{{- $external := .Values.external }}
{{- range until (int .Values.replicas) }}
---
# An address that outlives the pod. It exists even if it is not advertised, so that a rolling update can change that.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-broker-{{ . }}
  labels: {{- include "pyralog.labels" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - name: client
      port: {{ $.Values.ports.client }}
{{- if and $external.enabled (ne $external.type "localhost") }}
{{- $port := include "pyralog.externalPort" (list $.Values .) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}-external
  labels: {{- include "pyralog.labels" $ | nindent 4 }}
  {{- $annotations := $external.annotations | default dict }}
  {{- if $external.domain }}
  {{- $annotations = merge dict $annotations (dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s-%d.%s" $name . $external.domain)) }}
  {{- end }}
  {{- with $annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $external.type }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - name: external
      port: {{ $port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
{{- end }}
