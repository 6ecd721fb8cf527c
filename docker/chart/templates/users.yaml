{{- include "pyralog.prepare" . -}}
{{- if and .Values.sasl.users (not .Values.maintenance) (not .Values.derived.live.isInMaintenance) -}}
{{- $name := include "pyralog.name" . -}}
{{- $volumes := include "pyralog.settingVolumes" . | fromYaml -}}
{{- $brokers := list -}}
{{- range until (int .Values.derived.voters) -}}
  {{- $brokers = append $brokers (printf "%s-%d.%s:%d" $name . (include "pyralog.domain" $) (int $.Values.ports.client)) -}}
{{- end -}}
# Sets the passwords and adds the ACLs of sasl.users. If it fails, it stays, so that its log can be read.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-users
  labels: {{- include "pyralog.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- merge (include "pyralog.usersSelector" . | fromYaml) .Values.podLabels (include "pyralog.labels" . | fromYaml) | toYaml | nindent 8 }}
    spec:
      {{- include "pyralog.podBasics" . | nindent 6 }}
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: users
          {{- include "pyralog.containerBasics" . | nindent 10 }}
          command: [bash, /etc/pyralog/scripts/add-users.sh]
          args: {{- include "pyralog.settingArguments" . | trim | nindent 12 }}
          env:
            - name: PYRALOG_BOOTSTRAP
              value: {{ join "," $brokers }}
            {{- include "pyralog.settingVariables" . | nindent 12 }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { cpu: "1", memory: 256Mi }
          volumeMounts: {{- include "pyralog.mounts" $volumes | trim | nindent 12 }}
      volumes: {{- include "pyralog.volumes" $volumes | trim | nindent 8 }}
{{- end }}
