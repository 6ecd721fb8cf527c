{{/*
Fails an upgrade if a Secret lacks a key that the pods need. A Secret that does not exist is no evidence of a mistake:
the same upgrade or a controller may create it, and `helm template` finds none. The first new pod then waits for it.
*/}}
{{- define "pyralog.checkSecrets" -}}
{{- $needs := list -}}
{{- with .Values.tls.secretName -}}
  {{- range list "tls.crt" "tls.key" }}{{ $needs = append $needs (list $.Values.tls.secretName . "tls.secretName needs") }}{{ end -}}
  {{- with $.Values.tls.caKey -}}
    {{- $needs = append $needs (list $.Values.tls.secretName . `tls.caKey names. To trust the public authorities, set tls.caKey=""`) -}}
  {{- end -}}
{{- end -}}
{{- with $secret := .Values.sasl.existingSecret -}}
  {{- range list "broker" "admin" }}{{ $needs = append $needs (list $secret . "sasl.existingSecret needs") }}{{ end -}}
  {{- range $.Values.sasl.users }}{{ $needs = append $needs (list $secret .name "sasl.users needs") }}{{ end -}}
{{- end -}}
{{- range $setting, $source := .Values.secretConfig -}}
  {{- if not $source.optional }}{{ $needs = append $needs (list $source.name $source.key (printf "%s needs" $setting)) }}{{ end -}}
{{- end -}}
{{- $found := dict -}}
{{- range $needs -}}
  {{- $name := first . -}}
  {{- if not (hasKey $found $name) }}{{ $_ := set $found $name (lookup "v1" "Secret" $.Release.Namespace $name) }}{{ end -}}
  {{- $secret := get $found $name | default dict -}}
  {{- /* A parent chart may be adding the key in this very upgrade. */ -}}
  {{- $isOwn := dig "metadata" "annotations" "meta.helm.sh/release-name" "" $secret | eq $.Release.Name -}}
  {{- if and $secret (not $isOwn) (not (hasKey ($secret.data | default dict) (index . 1))) -}}
    {{- fail (printf "the Secret %s lacks the key %s, which %s" $name (index . 1) (last .)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
