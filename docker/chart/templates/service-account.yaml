{{- include "pyralog.prepare" . -}}
{{- $name := include "pyralog.name" . -}}
{{- $derived := .Values.derived -}}
{{- if $derived.createsAccount }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $derived.account }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- /* What scripts/discover.sh reads. */}}
{{- $roles := list }}
{{- if $derived.findsBalancer }}
{{- $roles = append $roles (dict "kind" "Role" "name" $name "resource" "services") }}
{{- end }}
{{- if .Values.rackAwareness.enabled }}
{{- $roles = append $roles (dict "kind" "ClusterRole" "name" (printf "%s.%s" $name .Release.Namespace) "resource" "nodes") }}
{{- end }}
{{- range $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}
metadata:
  name: {{ .name }}
  labels: {{- include "pyralog.labels" $ | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [{{ .resource }}], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}Binding
metadata:
  name: {{ .name }}
  labels: {{- include "pyralog.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ .kind }}, name: {{ .name }} }
subjects:
  - { kind: ServiceAccount, name: {{ quote $derived.account }}, namespace: {{ quote $.Release.Namespace }} }
{{- end }}
