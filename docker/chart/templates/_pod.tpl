{{/* The parts of a pod's spec that the brokers share with the Job that adds users. */}}
{{- define "pyralog.podBasics" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.derived.account }}
serviceAccountName: {{ quote . }}
{{- /* Kubernetes would fill in this older field itself, and restore the account from it after an upgrade removes it. */}}
serviceAccount: {{ quote . }}
{{- end }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "pyralog.containerBasics" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* The variables that the settings may refer to. */}}
{{- define "pyralog.settingVariables" -}}
{{- if not .Values.maintenance -}}
- name: PYRALOG_BROKER_CONFIG
  value: /run/pyralog/broker.properties
{{- end }}
{{- range $index, $key := keys .Values.secretConfig | sortAlpha }}
- name: SECRET_{{ $index }}
  valueFrom:
    secretKeyRef: {{- get $.Values.secretConfig $key | toYaml | nindent 6 }}
{{- end }}
{{- with concat (.Values.extraEnvVars | default list) (.Values.extraEnv | default list) }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* The volumes that the settings and scripts need, by name. Each has its source, and the `path` of its mount. */}}
{{- define "pyralog.settingVolumes" -}}
scripts: { path: /etc/pyralog/scripts, configMap: { name: {{ include "pyralog.name" . }}-scripts } }
run: { path: /run/pyralog, emptyDir: { medium: Memory } }
scratch: { path: /tmp, emptyDir: {} }
{{- with .Values.tls.secretName }}
tls: { path: /etc/pyralog/tls, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- with .Values.sasl.existingSecret }}
passwords: { path: /etc/pyralog/passwords, secret: { secretName: {{ quote . }} } }
{{- end }}
{{- range $index, $secret := .Values.secretMounts }}
secret-{{ $index }}: { path: /etc/pyralog/secrets/{{ $secret }}, secret: { secretName: {{ quote $secret }} } }
{{- end }}
{{- end -}}

{{- define "pyralog.mounts" -}}
{{- range $name, $volume := . }}
- name: {{ $name }}
  mountPath: {{ $volume.path }}
  {{- if or $volume.secret $volume.configMap }}
  readOnly: true
  {{- end }}
{{- end }}
{{- end -}}

{{- define "pyralog.volumes" -}}
{{- range $name, $volume := . }}
- name: {{ $name }}
  {{- omit $volume "path" | toYaml | nindent 2 }}
{{- end }}
{{- end -}}
