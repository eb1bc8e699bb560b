{{- $login := include "weft.login" . | fromJson -}}
{{- $node := list . (set (deepCopy .Values.voters) "login" $login.config) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
spec:
  replicas: {{ int .Values.voters.replicas }}
  serviceName: {{ .Release.Name }}-voter
  # No voter is ready without a quorum, so none may wait for another to be ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "weft.voterLabels" . | nindent 6 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        {{- include "weft.claim" $node | nindent 8 }}
  template:
    metadata:
      labels:
        {{- include "weft.voterLabels" . | nindent 8 }}
      annotations:
        {{- include "weft.podAnnotations" $node | nindent 8 }}
    spec:
      {{- include "weft.pod" $node | nindent 6 }}
        {{- with $login.sources }}
        - {name: login-authorities, projected: {sources: {{ toJson . }}}}
        {{- end }}
      serviceAccountName: {{ .Release.Name }}-voter
      securityContext:
        runAsNonRoot: true
        runAsUser: 1001
        runAsGroup: 1001
        fsGroup: 1001
        # Otherwise each mount would open the private keys to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      {{- if not .Values.voters.affinity }}
      {{- include "weft.spread" (include "weft.voterLabels" .) | nindent 6 }}
      {{- end }}
      containers:
        - name: weft
          {{- include "weft.container" $node | nindent 10 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: peers, containerPort: 5090}
            - {name: ledger, containerPort: 5095}
            - {name: metrics, containerPort: 5070}
          readinessProbe:
            httpGet: {port: metrics, path: /health/ledger}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # The Service sends new connections here until its proxies have heard of the deletion.
            preStop:
              exec: {command: [sleep, '5']}
          env:
            {{- include "weft.env" $node | nindent 12 }}
            - {name: WEFT_NODE_VOTERS, value: {{ include "weft.voters" . | quote }}}
            - {name: WEFT_NODE_SECRETS, value: {{ .Release.Name | quote }}}
            - {name: WEFT_NODE_POLICY_SECRET, value: 'true'}
            - {name: WEFT_NODE_CLASS, value: {{ .Values.nodeClass | quote }}}
            - {name: WEFT_NODE_LEDGER_QUOTA, value: {{ .Values.ledger.quota | quote }}}
            - {name: WEFT_NODE_CLIENT_ADDRESS, value: {{ include "weft.clientAddress" . | quote }}}
            - {name: WEFT_NODE_CLIENT_CLASS, value: {{ .Values.ci.class | quote }}}
            {{- if (.Values.buildx).enabled }}
            - {name: WEFT_NODE_SERVER_CLASSES, value: {{ .Values.buildx.classes | default (list .Values.ci.class) | join "," | quote }}}
            {{- end }}
          volumeMounts:
            {{- include "weft.volumeMounts" $node | nindent 12 }}
            {{- if $login.sources }}
            - {name: login-authorities, mountPath: /etc/weft-login, readOnly: true}
            {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "weft.metadata" (list . "-voter") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "weft.voterLabels" . | nindent 6 }}
