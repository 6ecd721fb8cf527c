{{/*
What `helm upgrade` finds in Kubernetes, as YAML. `helm template` finds nothing, and so renders the same every time.
This reads only objects of the release, because whoever runs Helm may have no permission for pods.

hasRun        False only for an installation, or for a release that may still found a cluster and shows no sign of one.
voters        The number of voters with which the pods were started.
keptServices  The number of pods that the release had under a chart without a Service for each broker.
*/}}
{{- define "pyralog.live" -}}
{{- if .Release.IsUpgrade -}}
{{- $name := include "pyralog.name" . -}}
{{- $permission := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-founding" $name) | dig "data" "nodes" "0" -}}
{{- $recorded := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-scripts" $name) | dig "data" dict -}}
{{- $wasReady := lookup "policy/v1" "PodDisruptionBudget" .Release.Namespace $name | include "pyralog.wasReady" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $spec := toJson $set.spec -}}
{{- $count := dig "spec" "replicas" 0 $set | int -}}
{{- $ready := dig "status" "readyReplicas" 0 $set -}}
hasRun: {{ or (eq $permission "0") $ready $wasReady (and $set (eq $count 0)) .Values.maintenance | empty | not }}
{{- /* Earlier charts kept the number only in the arguments. */}}
voters: {{ $recorded.voters | default (regexFindAll "@" (regexFind "quorum\\.voters=[^\"]*" $spec) -1 | len) }}
keptServices: {{ dig "keptServices" $count $recorded }}
count: {{ $count }}
ready: {{ $ready }}
updated: {{ dig "status" "updatedReplicas" 0 $set }}
rolls: {{ dig "spec" "updateStrategy" "type" "" $set | ne "OnDelete" }}
checksum: {{ dig "spec" "template" "metadata" "annotations" "checksum/pod" "" $set | quote }}
client: {{ regexFind "map=CLIENT:\\w+" $spec | trimPrefix "map=CLIENT:" | quote }}
controller: {{ regexFind ",CONTROLLER:\\w+" $spec | trimPrefix ",CONTROLLER:" | quote }}
isTlsOptional: {{ contains "cluster.tls.optional=true" $spec }}
isInMaintenance: {{ contains `["sleep","infinity"]` $spec }}
ownsVolumes: {{ dig "spec" "persistentVolumeClaimRetentionPolicy" "whenDeleted" "" $set | eq "Delete" }}
{{- else -}}
hasRun: false
{{- end -}}
{{- end -}}

{{/* Prints "true" if a disruption budget has seen its pods ready. Until then, its condition dates from its creation. */}}
{{- define "pyralog.wasReady" -}}
{{- $format := "2006-01-02T15:04:05Z07:00" -}}
{{- range (.status).conditions -}}
  {{- $seconds := sub (toDate $format .lastTransitionTime | unixEpoch) (toDate $format $.metadata.creationTimestamp | unixEpoch) -}}
  {{- if and (eq .type "DisruptionAllowed") (or (eq .status "True") (gt $seconds 10)) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/*
Fails if a rolling update would interrupt writes. Prints "true" if a rolling update could never finish, so that all pods
must be replaced together. Takes the root context and the checksum of the new pods.
*/}}
{{- define "pyralog.checkRollout" -}}
{{- $values := (first .).Values -}}
{{- $protocols := $values.derived.protocols -}}
{{- $live := $values.derived.live -}}
{{- /* After maintenance, the operator deletes the pods. */ -}}
{{- if and $live.count (not $live.isInMaintenance) -}}
  {{- $changes := ne $live.checksum (last .) -}}
  {{- $isUnfinished := lt $live.updated $live.count -}}
  {{- $addsOrDropsTls := eq (hasPrefix "SASL" $live.controller) (hasPrefix "SASL" $protocols.controller) -}}
  {{- $replacesAll := false -}}
  {{- $problem := "" -}}
  {{- if not $live.ready -}}
    {{- /* The first new pod cannot become ready alone. */ -}}
    {{- $replacesAll = or $changes $isUnfinished -}}
  {{- else if and (gt (int $live.count) 1) (ne $live.controller $protocols.controller) (not (and $addsOrDropsTls $live.isTlsOptional)) -}}
    {{- $replacesAll = true -}}
    {{- if $isUnfinished -}}
      {{- $problem = "this upgrade changes the protocol between the brokers before the last one has reached all pods. Wait for that, or undo it with `helm rollback`" -}}
    {{- else if eq $live.client $protocols.client -}}
      {{- /* If the protocol of the clients changes too, they are interrupted in any case. */ -}}
      {{- $problem = printf "brokers with %s cannot reach those with %s, so this upgrade must restart all pods together" $protocols.controller $live.controller -}}
    {{- end -}}
  {{- else if or $changes (and $isUnfinished (not $live.rolls)) -}}
    {{- /* Kubernetes begins with the highest ordinal, and does not look at the pods below the one that it stops. */ -}}
    {{- $needed := min $live.count $values.replicas -}}
    {{- /* So a rolling update that is stuck at its first pod can be corrected. */ -}}
    {{- if and $live.rolls $isUnfinished (eq (int $live.updated) 1) }}{{ $needed = min $needed (sub $live.count 1) }}{{ end -}}
    {{- if lt (int $live.ready) $needed -}}
      {{- $problem = printf "only %v of %v pods are ready, and this upgrade could stop another. Wait for them, or upgrade with updateStrategy.type=OnDelete and delete the failing pods first" $live.ready $live.count -}}
    {{- end -}}
  {{- end -}}
  {{- if and $problem (not $values.restarts.force) -}}
    {{- fail (printf "%s. To accept an outage, set restarts.force=true" $problem) -}}
  {{- end -}}
  {{- if and $replacesAll $live.ownsVolumes -}}
    {{- fail "this upgrade must replace the StatefulSet, whose persistentVolumeClaimRetentionPolicy would delete the volumes. Upgrade with updateStrategy.type=OnDelete, and delete all pods" -}}
  {{- end -}}
  {{- if $replacesAll }}true{{ end -}}
{{- end -}}
{{- end -}}
