{{- if (.Values.buildx).enabled }}
{{- $buildx := .Values.buildx }}
{{- $server := list . $buildx }}
{{- $port := 7411 }}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "weft.metadata" (list . "-buildx") | nindent 2 }}
spec:
  # All calls of a build must reach one server, also during an upgrade.
  replicas: 1
  strategy: {type: Recreate}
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
            items: [{key: identity, path: identity}]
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
          readinessProbe:
            tcpSocket: {port: buildx}
            periodSeconds: 5
          # The voters renew the identity in the Secret, but a variable changes only when its container restarts.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  printf %s "$WEFT_MESH_IDENTITY" | cmp -s - /etc/weft-identity/identity
                  || { echo 'the identity was replaced: restarting to use the new one'; exit 1; }
            periodSeconds: 30
            timeoutSeconds: 10
            # After a start, the file may lag behind the variable for a sync period of the kubelet.
            failureThreshold: 6
          env:
            - {name: WEFT_MESH_IDENTITY, valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-ci, key: identity}}}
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
