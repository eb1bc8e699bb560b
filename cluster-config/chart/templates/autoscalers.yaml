{{- range $name, $overrides := .Values.pools }}
{{- $pool := mergeOverwrite (deepCopy $.Values.workers) $overrides }}
{{- $scaling := $pool.autoscaling }}
{{- if $scaling.enabled }}
{{- if not (and $.Values.monitoring.podMonitor $.Values.monitoring.prometheusURL) }}
{{- fail (printf "pool %s: autoscaling needs monitoring.podMonitor and monitoring.prometheusURL" $name) }}
{{- end }}
{{- if gt (int $scaling.minReplicas) (int $scaling.maxReplicas) }}
{{- fail (printf "pool %s: autoscaling.minReplicas exceeds maxReplicas" $name) }}
{{- end }}
{{- $ofMesh := printf "namespace=%q,mesh=%q" $.Release.Namespace $.Release.Name }}
{{- $ofPool := printf "%s,pool=%q" $ofMesh $name }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- include "weft.metadata" (list $ (print "-" $name)) | nindent 2 }}
spec:
  scaleTargetRef:
    name: {{ $.Release.Name }}-worker-{{ $name }}
  minReplicaCount: {{ int $scaling.minReplicas }}
  maxReplicaCount: {{ int $scaling.maxReplicas }}
  pollingInterval: 10
  cooldownPeriod: {{ int $scaling.idleSeconds }}
  advanced:
    horizontalPodAutoscalerConfig:
      name: {{ $.Release.Name }}-{{ $name }}
      behavior:
        scaleDown:
          stabilizationWindowSeconds: {{ int $scaling.idleSeconds }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ $.Values.monitoring.prometheusURL | quote }}
        threshold: {{ int $pool.slots | quote }}
        # Running stages count too: without them a pool that just keeps up would shrink.
        query: >-
          sum(weft_stages_backlog{ {{- $ofMesh -}} })
          + (sum(weft_stages_waiting{ {{- $ofPool -}} } + weft_stages_running{ {{- $ofPool -}} }) or vector(0))
{{- end }}
{{- end }}
