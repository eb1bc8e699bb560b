{{- range $name, $overrides := .Values.pools }}
{{- $pool := mergeOverwrite (deepCopy $.Values.workers) $overrides }}
{{- $node := list $ $pool }}
{{- $context := dict "privileged" true }}
{{- if include "weft.isUnprivileged" $pool }}
{{- include "weft.checkUnprivileged" (list $ $name $pool) }}
{{- /* With these the node maps its IDs into a nested namespace, where it may mount. A step's /proc needs an unmasked one. */}}
{{- $context = dict "procMount" "Unmasked" "capabilities" (dict "drop" (list "ALL") "add" (list "SETUID" "SETGID" "SETFCAP")) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weft.metadata" (list $ (print "-worker-" $name)) | nindent 2 }}
spec:
  {{- if not $pool.autoscaling.enabled }}
  replicas: {{ int $pool.replicas }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "weft.workerLabels" (list $ $name) | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "weft.workerLabels" (list $ $name) | nindent 8 }}
      annotations:
        {{- include "weft.podAnnotations" $node | nindent 8 }}
    spec:
      {{- include "weft.pod" $node | nindent 6 }}
        - name: token
          secret:
            secretName: {{ $.Release.Name }}-worker
            defaultMode: 256
            # Naming the key holds the pod back until the first voter has written it.
            items: [{key: token, path: token}]
        - name: data
          {{- include "weft.store" $node | nindent 10 }}
      automountServiceAccountToken: false
      {{- if include "weft.isUnprivileged" $pool }}
      hostUsers: false
      {{- end }}
      containers:
        - name: weft
          {{- include "weft.container" $node | nindent 10 }}
          securityContext: {{ mergeOverwrite $context ($pool.securityContext | default dict) | toJson }}
          ports:
            - {name: peers, containerPort: 5090}
            - {name: metrics, containerPort: 5070}
          readinessProbe:
            httpGet: {port: metrics, path: /health}
            periodSeconds: 5
            timeoutSeconds: 5
          env:
            {{- include "weft.env" $node | nindent 12 }}
            - {name: WEFT_NODE_ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: WEFT_NODE_JOIN, value: {{ printf "%s:5090" (include "weft.voters" $ | splitList "," | first) | quote }}}
            - {name: WEFT_NODE_TOKEN_FILE, value: /etc/weft-token/token}
            # In an upgrade a worker may join a voter that still has the old config.
            - {name: WEFT_NODE_INHERIT, value: 'false'}
            {{- if ($pool.config).classes }}
            # Also without a policy: the first one reaches running pods before they are replaced.
            - {name: WEFT_NODE_POLICY, value: ignored}
            {{- end }}
          volumeMounts:
            {{- include "weft.volumeMounts" $node | nindent 12 }}
            - {name: token, mountPath: /etc/weft-token, readOnly: true}
{{- end }}
