{{/* Rejects values that cannot work, or that would have no effect. */}}
{{- define "pyralog.validate" -}}
{{- $derived := .Values.derived -}}
{{- if eq (toString .Values.enabled) "false" -}}
  {{- fail "enabled=false works only for a dependency: add `condition: pyralog.enabled` to it in your Chart.yaml" -}}
{{- end -}}
{{- if gt (int $derived.voters) (int .Values.replicas) -}}
  {{- fail (printf "voters=%d needs as many pods, but replicas=%d" (int $derived.voters) (int .Values.replicas)) -}}
{{- end -}}
{{- if ne (len $derived.ports) (values $derived.ports | uniq | len) -}}
  {{- fail (printf "the ports must differ: %s" (toJson $derived.ports)) -}}
{{- end -}}
{{- $reserved := list "broker.id" "log.dir" "process.roles" "admin.host" "advertised.listeners" -}}
{{- $reserved = concat $reserved (include "pyralog.ownSettings" . | fromYaml | keys) -}}
{{- if .Values.rackAwareness.enabled }}{{ $reserved = append $reserved "broker.rack" }}{{ end -}}
{{- if .Values.tls.secretName }}{{ $reserved = append $reserved "ssl.keystore.location" }}{{ end -}}
{{- range keys .Values.config .Values.secretConfig -}}
  {{- if has . $reserved -}}
    {{- fail (printf "%s is set by the chart: remove it from config and secretConfig" .) -}}
  {{- end -}}
  {{- if and (hasKey $.Values.config .) (hasKey $.Values.secretConfig .) -}}
    {{- fail (printf "%s is in both config and secretConfig" .) -}}
  {{- end -}}
{{- end -}}
{{- if hasKey .Values.secretConfig "config.providers" }}{{ fail "config.providers belongs in config, not in secretConfig" }}{{ end -}}
{{- range keys .Values.podLabels (.Values.commonLabels | default dict) -}}
  {{- if has . (list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by" "pyralog/generation") -}}
    {{- fail (printf "the label %s is set by the chart: remove it from podLabels and commonLabels" .) -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.serviceAccountName .Values.serviceAccount.name -}}
  {{- fail "set only one of serviceAccountName and serviceAccount.name" -}}
{{- end -}}
{{- if and .Values.serviceAccount.annotations (not $derived.createsAccount) -}}
  {{- fail "serviceAccount.annotations needs serviceAccount.create=true" -}}
{{- end -}}
{{- if and $derived.discovers (not $derived.account) -}}
  {{- fail "pods that look up their rack or load balancer need serviceAccount.name or serviceAccount.create=true" -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
  {{- if and (include "pyralog.isRounded" $value) (ne (include "pyralog.text" $value) "9223372036854775807") -}}
    {{- fail (printf "Helm rounds the value of %s in config: put it in quotes" $key) -}}
  {{- end -}}
{{- end -}}
{{- if include "pyralog.isRounded" .Values.seeds }}{{ fail "Helm rounds numbers above 2^53 in seeds: put them in quotes" }}{{ end -}}
{{- include "pyralog.validateSecurity" . -}}
{{- include "pyralog.validateProtections" . -}}
{{- if .Values.external.enabled }}{{ include "pyralog.validateExternal" . }}{{ end -}}
{{- end -}}

{{- define "pyralog.validateSecurity" -}}
{{- $keys := keys .Values.config .Values.secretConfig -}}
{{- $protocols := .Values.derived.protocols -}}
{{- $all := values $protocols | join "," -}}
{{- $sasl := .Values.sasl -}}
{{- if and (or (regexMatch "SSL|SASL" $all) (has "authorizer.class.name" $keys)) (not (has "admin.token" $keys)) -}}
  {{- fail "a secured cluster needs admin.token in secretConfig: without it the probes cannot reach the admin port" -}}
{{- end -}}
{{- if and .Values.tls.secretName (not (contains "SSL" $all)) (not (regexMatch "cluster\\.tls\\.optional|\\.security\\.protocol" (join "," $keys))) -}}
  {{- fail "no listener uses tls.secretName: set securityProtocol, or the protocol of a listener, to SSL or SASL_SSL" -}}
{{- end -}}
{{- if and (contains "SSL" $all) (not .Values.tls.secretName) (not (contains "ssl.keystore." (join "," $keys))) -}}
  {{- fail "a listener with TLS needs tls.secretName, or a key store in config" -}}
{{- end -}}
{{- if and $sasl.existingSecret (not (contains "SASL" $all)) -}}
  {{- fail "no listener uses sasl.existingSecret: set securityProtocol, or the protocol of a listener, to SASL_SSL or SASL_PLAINTEXT" -}}
{{- end -}}
{{- if and (contains "SASL" $all) (not $sasl.existingSecret) (not (contains "sasl.enabled.mechanisms" (join "," $keys))) -}}
  {{- fail "a listener with SASL needs sasl.existingSecret, or sasl.enabled.mechanisms in config" -}}
{{- end -}}
{{- range $sasl.users -}}
  {{- if not $sasl.existingSecret }}{{ fail "sasl.users needs sasl.existingSecret, which holds their passwords" }}{{ end -}}
  {{- if has .name (list "admin" "broker" "token") -}}
    {{- fail (printf "the name %s belongs to the chart: remove it from sasl.users" .name) -}}
  {{- end -}}
  {{- if and .acls (not $sasl.authorizer) }}{{ fail (printf "the ACLs of %s need sasl.authorizer=true" .name) }}{{ end -}}
  {{- $user := .name -}}
  {{- range .acls -}}
    {{- if not (and (or .operation .producer .consumer) (or .topic .group .transactionalId .cluster)) -}}
      {{- fail (printf "the ACL %s of %s needs one of operation, producer and consumer, and one of topic, group, transactionalId and cluster" (toJson .) $user) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if and $sasl.existingSecret $sasl.authorizer (not (has "super.users" $keys)) -}}
  {{- range $listener, $protocol := omit $protocols "external" -}}
    {{- if not (hasPrefix "SASL" $protocol) -}}
      {{- fail (printf "the %s listener has no SASL, so the ACLs would lock the chart's own pods out. Give it SASL, or trust everyone who reaches a listener without it: set super.users to User:ANONYMOUS in config" $listener) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Rejects a protection that would have no effect, and a listener that would be open although nobody has said so. */}}
{{- define "pyralog.validateProtections" -}}
{{- $values := .Values -}}
{{- $protocols := $values.derived.protocols -}}
{{- if and $values.networkPolicy.from (not $values.networkPolicy.enabled) -}}
  {{- fail "networkPolicy.from restricts nothing without networkPolicy.enabled=true: set that, or remove the list" -}}
{{- end -}}
{{- if and (ne $values.tls.caKey "ca.crt") $values.tls.caKey (not $values.tls.secretName) -}}
  {{- fail "tls.caKey has no effect without tls.secretName: set that, or name a trust store in config and remove tls.caKey" -}}
{{- end -}}
{{- if and $values.sasl.authorizer (not $values.sasl.existingSecret) (not (has "authorizer.class.name" (keys $values.config $values.secretConfig))) -}}
  {{- fail "sasl.authorizer=true has no effect without sasl.existingSecret: set authorizer.class.name and super.users in config, or confirm that there are no ACLs with sasl.authorizer=false" -}}
{{- end -}}
{{- range include "pyralog.unreadVariables" . | fromYamlArray -}}
  {{- if regexMatch "TOKEN|ALLOW|AUTHORIZER|CONSOLE|SECURITY|SASL|SSL|RETENTION|CLEANUP" . -}}
    {{- fail (printf "the brokers do not read the variable %s: put the setting into config or secretConfig, and remove the variable" .) -}}
  {{- end -}}
{{- end -}}
{{- $isExposed := and (not (empty $values.external.enabled)) (ne $values.external.type "localhost") -}}
{{- range $listener := $isExposed | ternary (list "external" "controller") (list "controller") -}}
  {{- $protocol := get $protocols $listener -}}
  {{- if not (get $values.listeners $listener).protocol -}}
    {{- range list "SASL" "SSL" -}}
      {{- if and (contains . $protocols.client) (not (contains . $protocol)) -}}
        {{- fail (printf "the client listener needs %s, but the %s listener would need only %s: set listeners.%s.protocol to %s, or to %s if that is intended" $protocols.client $listener $protocol $listener $protocols.client $protocol) -}}
      {{- end -}}
    {{- end -}}
    {{- if and (eq $listener "external") (hasSuffix "PLAINTEXT" $protocol) -}}
      {{- fail (printf "external.type=%s would open a port without TLS outside Kubernetes: secure the cluster, or set listeners.external.protocol to %s if that is intended" $values.external.type $protocol) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "pyralog.validateExternal" -}}
{{- $external := .Values.external -}}
{{- $replicas := int .Values.replicas -}}
{{- $lastService := printf "%s-%d-external" (include "pyralog.name" .) (sub $replicas 1) -}}
{{- if and (ne $external.type "localhost") (gt (len $lastService) 63) -}}
  {{- fail (printf "the name of the Service %s has more than 63 characters: shorten the name of the release" $lastService) -}}
{{- end -}}
{{- if and $external.addresses $external.domain }}{{ fail "set only one of external.addresses and external.domain" }}{{ end -}}
{{- if and (gt (len $external.addresses) 1) (lt (len $external.addresses) $replicas) -}}
  {{- fail (printf "external.addresses needs one host, or one for each of %d brokers" $replicas) -}}
{{- end -}}
{{- with $external.advertisedPorts -}}
  {{- if lt (len .) $replicas }}{{ fail (printf "external.advertisedPorts needs a port for each of %d brokers" $replicas) }}{{ end -}}
  {{- if and $.Values.derived.externalPortStep (ne (len .) (len (uniq .))) }}{{ fail "external.advertisedPorts must differ" }}{{ end -}}
{{- end -}}
{{- if and $external.loadBalancerSourceRanges (ne $external.type "LoadBalancer") -}}
  {{- fail "external.loadBalancerSourceRanges needs external.type=LoadBalancer" -}}
{{- end -}}
{{- end -}}
