{{/*
What `helm upgrade` finds in Kubernetes, as YAML. `helm template` finds nothing, and so renders the same every time.

hasRun  False only for an installation, or for a release that may still found a cluster and shows no sign of one.
voters  The number of voters with which the pods were started.
pods    An entry for each ordinal, which is empty if there is no such pod.
*/}}
{{- define "pyralog.live" -}}
{{- $name := include "pyralog.name" . -}}
{{- $live := dict "hasRun" false "pods" list -}}
{{- if .Release.IsUpgrade -}}
  {{- $permission := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founding" $name) | dig "data" "nodes" "0" -}}
  {{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
  {{- $count := dig "spec" "replicas" .Values.replicas $set | int -}}
  {{- $hasRun := or (eq $permission "0") (eq $count 0) (not (empty .Values.maintenance)) -}}
  {{- $pods := list -}}
  {{- range until $count -}}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) | include "pyralog.livePod" | fromYaml -}}
    {{- if $pod.hasBeenReady }}{{ $hasRun = true }}{{ end -}}
    {{- $pods = append $pods $pod -}}
  {{- end -}}
  {{- $voters := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-scripts" $name) | dig "data" "voters" "" -}}
  {{- /* Earlier charts kept the number only in the arguments. */ -}}
  {{- $voters = $voters | default (regexFindAll "@" (toJson $set.spec | regexFind "quorum\\.voters=[^\"]*") -1 | len) -}}
  {{- $live = dict "hasRun" $hasRun "pods" $pods "voters" (int $voters) "isInMaintenance" (toJson $set.spec | contains `["sleep","infinity"]`) -}}
  {{- $_ := dig "spec" "persistentVolumeClaimRetentionPolicy" "whenDeleted" "" $set | eq "Delete" | set $live "ownsVolumes" -}}
{{- end -}}
{{ toYaml $live }}
{{- end -}}

{{- define "pyralog.livePod" -}}
{{- if . -}}
{{- $spec := toJson .spec -}}
checksum: {{ dig "metadata" "annotations" "checksum/pod" "" . | quote }}
client: {{ regexFind "map=CLIENT:\\w+" $spec | trimPrefix "map=CLIENT:" | quote }}
controller: {{ regexFind ",CONTROLLER:\\w+" $spec | trimPrefix ",CONTROLLER:" | quote }}
isTlsOptional: {{ contains "cluster.tls.optional=true" $spec }}
{{- range .status.conditions }}
{{- if eq .type "Ready" }}
{{- $format := "2006-01-02T15:04:05Z07:00" }}
{{- $changed := toDate $format .lastTransitionTime | unixEpoch }}
{{- $started := toDate $format ($.status.startTime | default .lastTransitionTime) | unixEpoch }}
isReady: {{ eq .status "True" }}
{{- /* The condition of a pod that has never been ready dates from its start. */}}
hasBeenReady: {{ or (eq .status "True") (gt (sub $changed $started) 2) }}
{{- end }}
{{- end }}
{{- end -}}
{{- end -}}

{{/*
Fails if a rolling update would interrupt writes. Prints "true" if a rolling update could never finish, so that all pods
must be replaced together. Takes the root context and the checksum of the new pods.
*/}}
{{- define "pyralog.checkRollout" -}}
{{- $values := (first .).Values -}}
{{- $name := include "pyralog.name" (first .) -}}
{{- $checksum := last . -}}
{{- $protocols := $values.derived.protocols -}}
{{- $live := $values.derived.live -}}
{{- $isAnyReady := false -}}
{{- $isAnyOutdated := false -}}
{{- $splits := false -}}
{{- $down := "" -}}
{{- $problem := "" -}}
{{- range $ordinal, $pod := $live.pods -}}
  {{- $isOutdated := and $pod (ne $pod.checksum $checksum) -}}
  {{- if $isOutdated }}{{ $isAnyOutdated = true }}{{ end -}}
  {{- if not $pod.isReady -}}
    {{- $down = printf "%s-%d" $name $ordinal -}}
  {{- else -}}
    {{- $isAnyReady = true -}}
    {{- $addsOrDropsTls := eq (hasPrefix "SASL" $pod.controller) (hasPrefix "SASL" $protocols.controller) -}}
    {{- if and (gt (len $live.pods) 1) (ne $pod.controller $protocols.controller) (not (and $addsOrDropsTls $pod.isTlsOptional)) -}}
      {{- $splits = true -}}
      {{- /* If the protocol of the clients changes too, they are interrupted in any case. */ -}}
      {{- if eq $pod.client $protocols.client -}}
        {{- $problem = printf "brokers with %s cannot reach those with %s, so this upgrade must restart all pods together" $protocols.controller $pod.controller -}}
      {{- end -}}
    {{- else if and $isOutdated $down -}}
      {{- /* Kubernetes begins with the highest ordinal, and does not look at the pods below the one that it stops. */ -}}
      {{- $problem = printf "%s is not ready, and this upgrade would also stop %s-%d. Wait for it, or upgrade with updateStrategy.type=OnDelete and delete it first" $down $name $ordinal -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if and $problem (not $values.restarts.force) -}}
  {{- fail (printf "%s. To accept an outage, set restarts.force=true" $problem) -}}
{{- end -}}
{{- /* The first new pod cannot become ready alone. After maintenance, the operator deletes the pods. */ -}}
{{- if or $splits (and $isAnyOutdated (not $isAnyReady) (not $live.isInMaintenance)) -}}
  {{- if $live.ownsVolumes -}}
    {{- fail "this upgrade must replace the StatefulSet, whose persistentVolumeClaimRetentionPolicy would delete the volumes. Upgrade with updateStrategy.type=OnDelete, and delete all pods" -}}
  {{- end -}}
  true
{{- end -}}
{{- end -}}
