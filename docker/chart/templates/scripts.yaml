{{- include "pyralog.prepare" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "pyralog.name" . }}-scripts
  labels: {{- include "pyralog.labels" . | nindent 4 }}
data:
  # Tells start.sh which pods have a Service.
  replicas: {{ quote .Values.replicas }}
  # How long pre-stop.sh waits in any case.
  pauseSeconds: {{ int .Values.derived.pauseSeconds | quote }}
  # The next upgrade keeps this number.
  voters: {{ quote .Values.derived.voters }}
  {{- range $path, $_ := .Files.Glob "scripts/*" }}
  {{ base $path }}: | {{- $.Files.Get $path | trim | nindent 4 }}
  {{- end }}
  {{- with .Values.sasl.users }}
  declared-users.sh: |
    {{- range $user := . }}
    set_password {{ $user.name }}
    {{- range $user.acls }}
    retry pyralog acl add --{{ empty .deny | ternary "allow" "deny" }}=User:{{ $user.name }}
      {{- range $option, $value := omit . "deny" }}
        {{- if not (kindIs "bool" $value) }}
          {{- range toStrings $value }} --{{ kebabcase $option }}={{ include "pyralog.shellWord" . | replace "\n" "\n    " }}{{ end }}
        {{- else if $value }} --{{ $option }}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- end }}
  {{- end }}
