{{- if (.Values.buildx).enabled }}
{{- $buildx := .Values.buildx }}
{{- $server := list . $buildx }}
{{- $port := 7411 }}
{{- $metricsPort := 5070 }}
{{- /* With --reuse-values, a release of an earlier chart lacks these three. */}}
{{- $replicas := dig "replicas" 2 $buildx | int }}
{{- $drain := dig "drainSeconds" 1800 $buildx | int }}
{{- $delay := dig "drainDelaySeconds" 10 $buildx | int }}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weft.metadata" (list . "-buildx") | nindent 2 }}
spec:
  # All calls of a buildx command use one connection, so the Service needs no session affinity.
  replicas: {{ $replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "weft.buildxLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "weft.buildxLabels" . | nindent 8 }}
      {{- with $buildx.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "weft.scheduling" $server | nindent 6 }}
      {{- if not $buildx.affinity }}
      {{- include "weft.spread" (include "weft.buildxLabels" .) | nindent 6 }}
      {{- end }}
      {{- /* After the drain, the server needs time to cancel the remaining builds. */}}
      terminationGracePeriodSeconds: {{ add $delay $drain 30 }}
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1001
        runAsGroup: 1001
        fsGroup: 1001
        seccompProfile: {type: RuntimeDefault}
      volumes:
        {{- range $buildx.volumes }}
        - {{ toJson . }}
        {{- end }}
        - name: identity
          secret:
            secretName: {{ .Release.Name }}-ci
            defaultMode: 288
            # Naming the key holds the pod back until the first voter has written it.
            items: [{key: server, path: identity}]
        - name: tls
          secret:
            secretName: {{ $buildx.tlsSecret | required "name the Secret of the server's certificate: --set buildx.tlsSecret=NAME" | quote }}
            defaultMode: 288
            items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
        - {name: tmp, emptyDir: {}}
        - name: data
          {{- include "weft.store" $server | nindent 10 }}
      containers:
        - name: weft
          {{- include "weft.image" $server | nindent 10 }}
          args:
            - weft
            - docker
            - serve
            - --listen=tcp://0.0.0.0:{{ $port }}
            - --tls-cert=/etc/weft-tls/tls.crt
            - --tls-key=/etc/weft-tls/tls.key
            - --backend-storage-path=/var/lib/weft/store
            - --store-budget={{ $buildx.storeBudget }}
            - --metrics-listen=0.0.0.0:{{ $metricsPort }}
            - --drain-delay={{ $delay }}s
            - --drain-timeout={{ $drain }}s
            {{- range $buildx.allowFetch }}
            - {{ print "--allow-fetch=" . | quote }}
            {{- end }}
            {{- range $buildx.args }}
            - {{ quote . }}
            {{- end }}
          resources: {{ $buildx.resources | default dict | toJson }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {{ toJson $restricted }}
          ports:
            - {name: buildx, containerPort: {{ $port }}}
            - {name: metrics, containerPort: {{ $metricsPort }}}
          readinessProbe:
            httpGet: {port: metrics, path: /health}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {port: metrics, path: /health/live}
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          env:
            # Unlike a variable, the file changes when the voters renew the identity.
            - {name: WEFT_MESH_IDENTITY_FILE, value: /etc/weft-identity/identity}
            # The identity's own address may be outside the cluster.
            - {name: WEFT_MESH_JOIN, value: {{ include "weft.serviceAddress" . | quote }}}
            - {name: HOME, value: /var/lib/weft}
            {{- range $buildx.env }}
            - {{ toJson . }}
            {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/weft}
            - {name: tmp, mountPath: /tmp}
            - {name: identity, mountPath: /etc/weft-identity, readOnly: true}
            - {name: tls, mountPath: /etc/weft-tls, readOnly: true}
            {{- range $buildx.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "weft.metadata" (list . "-buildx") | nindent 2 }}
spec:
  maxUnavailable: 1
  # No server is ready while the mesh is down, which must not block the drain of a host.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "weft.buildxLabels" . | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "weft.metadata" (list . "-buildx") | nindent 2 }}
  {{- with $buildx.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ $buildx.service.type | quote }}
  {{- with $buildx.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "weft.buildxLabels" . | nindent 4 }}
  ports:
    - {name: buildx, port: {{ int $buildx.service.port }}, targetPort: buildx}
{{- if $buildx.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "weft.metadata" (list . "-buildx") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "weft.buildxLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: {{ $port }}}]
      {{- with $buildx.networkPolicy.from }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: {{ $metricsPort }}}]
      {{- with $buildx.networkPolicy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
  egress:
    - ports: [{port: 5090}]
      to:
        - podSelector:
            matchLabels:
              {{- include "weft.labels" . | nindent 14 }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- range $buildx.networkPolicy.egress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
