{{- define "pyralog.usersPod" -}}
{{- $name := include "pyralog.name" . -}}
{{- $volumes := include "pyralog.settingVolumes" . | fromYaml -}}
{{- $brokers := list -}}
{{- range until (int .Values.derived.voters) -}}
  {{- $brokers = append $brokers (printf "%s-%d.%s:%d" $name . (include "pyralog.domain" $) (int $.Values.ports.client)) -}}
{{- end -}}
metadata:
  labels: {{- merge (include "pyralog.usersSelector" . | fromYaml) .Values.podLabels (include "pyralog.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- /* Not podAnnotations: a sidecar that they inject would keep this Job from ever finishing. */}}
  {{- with .Values.sasl.jobAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- /* Rules that keep the brokers apart could leave no node for this pod. */}}
  {{- with (.Values.affinity).nodeAffinity }}
  affinity:
    nodeAffinity: {{- toYaml . | nindent 6 }}
  {{- end }}
  {{- include "pyralog.podBasics" . | nindent 2 }}
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  containers:
    - name: users
      {{- include "pyralog.containerBasics" . | nindent 6 }}
      command: [bash, /etc/pyralog/scripts/add-users.sh]
      args: {{- include "pyralog.settingArguments" . | trim | nindent 8 }}
      env:
        - name: PYRALOG_BOOTSTRAP
          value: {{ join "," $brokers }}
        {{- include "pyralog.settingVariables" . | nindent 8 }}
      {{- with .Values.extraEnvFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      resources:
        requests: { cpu: 100m, memory: 128Mi }
        limits: { cpu: "1", memory: 256Mi }
      volumeMounts: {{- include "pyralog.mounts" $volumes | trim | nindent 8 }}
  volumes: {{- include "pyralog.volumes" $volumes | trim | nindent 4 }}
{{- end -}}

{{- include "pyralog.prepare" . -}}
{{- if and .Values.sasl.users (not .Values.maintenance) (not .Values.derived.live.isInMaintenance) -}}
{{- $name := printf "%s-users" (include "pyralog.name" .) -}}
{{- $pod := include "pyralog.usersPod" . -}}
{{- /* Helm deletes the last Job first. `kubectl apply` would leave it alone, so without a cluster the name must change. */ -}}
{{- if not (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") -}}
  {{- $name = printf "%s-%s" (trunc 54 $name | trimSuffix "-") (toJson .Values.sasl.users | cat $pod | sha256sum | trunc 8) -}}
{{- end -}}
# Sets the passwords and adds the ACLs of sasl.users. If it fails, it stays, so that its log can be read.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- merge (dict "app.kubernetes.io/component" "users") (include "pyralog.labels" . | fromYaml) | toYaml | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 86400
  template: {{- $pod | nindent 4 }}
{{- end }}
