{{- include "pyralog.prepare" . -}}
{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "pyralog.selector" . | nindent 14 }}
    - ports:
        {{- range omit .Values.ports "controller" "external" }}
        - port: {{ . }}
        {{- end }}
      {{- with .Values.networkPolicy.from }}
      from:
        - podSelector:
            matchLabels: {{- include "pyralog.usersSelector" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with .Values.derived.ports.external }}
    - ports:
        - port: {{ . }}
    {{- end }}
{{- end }}
