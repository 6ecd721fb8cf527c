{{/*
What `helm upgrade` finds in Kubernetes, as YAML. `helm template` finds nothing, and so renders the same every time.
This reads only objects of the release, because whoever runs Helm may have no permission for pods.

generation    That of the StatefulSet's template.
hasRun        False only for an installation, or for a release that may still found a cluster and shows no sign of one.
voters        The number of voters with which the pods were started.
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
{{- $generation := dig "spec" "template" "metadata" "labels" "pyralog/generation" "" $set -}}
{{- if and $set (not $generation) -}}
  {{- fail "this release has a chart before 0.6.0. Run `helm uninstall`, which keeps the volumes, and install it again under the same name, with founding=false and its number of voters" -}}
{{- end -}}
{{- /* While the pods of a failed installation are replaced, some count as ready although no cluster exists. */ -}}
{{- if and (int $generation) (ne $permission "0") (not $wasReady) (lt (int $ready) $count) }}{{ $ready = 0 }}{{ end -}}
generation: {{ quote $generation }}
hasRun: {{ or (eq $permission "0") $ready $wasReady (and $set (eq $count 0)) .Values.maintenance | empty | not }}
voters: {{ $recorded.voters | default 0 }}
count: {{ $count }}
ready: {{ $ready }}
updated: {{ dig "status" "updatedReplicas" 0 $set }}
rolls: {{ dig "spec" "updateStrategy" "type" "" $set | ne "OnDelete" }}
checksum: {{ dig "spec" "template" "metadata" "annotations" "checksum/pod" "" $set | quote }}
client: {{ regexFind "map=CLIENT:\\w+" $spec | trimPrefix "map=CLIENT:" | quote }}
controller: {{ regexFind ",CONTROLLER:\\w+" $spec | trimPrefix ",CONTROLLER:" | quote }}
isTlsOptional: {{ contains "cluster.tls.optional=true" $spec }}
isInMaintenance: {{ contains `["sleep","infinity"]` $spec }}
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
Adds the brokers' pod, its generation and the pauses between pods to .Values.derived.

The chart itself deletes no pod. If new pods cannot become ready beside the running ones, they get a new generation, and
scripts/ready.sh lets the rolling update proceed once a new broker has started. This also works during a rollback, for
which Helm renders nothing, and it needs no permissions.
*/}}
{{- define "pyralog.planRollout" -}}
{{- $derived := .Values.derived -}}
{{- $pod := include "pyralog.brokerPod" . | fromYaml -}}
{{- with $pod.Error }}{{ fail . }}{{ end -}}
{{- $checksum := toJson $pod | sha256sum -}}
{{- $isNew := include "pyralog.checkRollout" (list . $checksum) | eq "true" -}}
{{- $old := $derived.live.generation | default "0" -}}
{{- /* After an uninstallation with kept history, or a restored release, the revision can repeat. */ -}}
{{- $generation := $isNew | ternary (max .Release.Revision (add1 $old) | toString) $old -}}
{{- $_ := set $pod.metadata.annotations "checksum/pod" $checksum -}}
{{- $_ := set $pod.metadata.labels "pyralog/generation" $generation -}}
{{- $_ := set $derived "pod" $pod -}}
{{- $_ := set $derived "generation" $generation -}}
{{- $_ := set $derived "minReadySeconds" .Values.minReadySeconds -}}
{{- if and (kindIs "invalid" .Values.minReadySeconds) (eq $derived.advertise "pod") -}}
  {{- /* Java keeps a pod's old address for 30 s. The next broker must not hand its partitions to that pod any earlier. */ -}}
  {{- $seconds := 45 -}}
  {{- /* minReadySeconds would prolong the outage of a new generation, so pre-stop.sh pauses the later restarts instead. */ -}}
  {{- $isInHook := and $isNew (gt (int .Values.restarts.maxWaitSeconds) $seconds) -}}
  {{- $_ := set $derived ($isInHook | ternary "pauseSeconds" "minReadySeconds") $seconds -}}
{{- end -}}
{{- end -}}

{{/*
Fails if a rolling update would interrupt writes. Prints "true" if the new pods cannot become ready beside the running
ones. Takes the root context and the checksum of the new pods.
*/}}
{{- define "pyralog.checkRollout" -}}
{{- $values := (first .).Values -}}
{{- $protocols := $values.derived.protocols -}}
{{- $live := $values.derived.live -}}
{{- /* After maintenance, the operator deletes the pods. */ -}}
{{- if and $live.count (not $live.isInMaintenance) (not $values.maintenance) -}}
  {{- $changes := ne $live.checksum (last .) -}}
  {{- $isUnfinished := lt $live.updated $live.count -}}
  {{- $addsOrDropsTls := eq (hasPrefix "SASL" $live.controller) (hasPrefix "SASL" $protocols.controller) -}}
  {{- $replacesAll := false -}}
  {{- $problem := "" -}}
  {{- if not $live.ready -}}
    {{- /* The first new pod cannot become ready alone. */ -}}
    {{- $replacesAll = and $values.derived.rolls (or $changes $isUnfinished) -}}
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
  {{- if and $problem $values.derived.rolls (not $values.restarts.force) -}}
    {{- fail (printf "%s. To accept an outage, set restarts.force=true" $problem) -}}
  {{- end -}}
  {{- if $replacesAll }}true{{ end -}}
{{- end -}}
{{- end -}}
