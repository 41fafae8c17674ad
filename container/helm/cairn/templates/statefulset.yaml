{{- $name := include "cairn.name" . }}
{{- $domain := include "cairn.domain" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tls.secretName) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "cairn.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.nodes }}
  # A pod is ready only with a quorum, so starting pods one by one would never get past the first.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cairn.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cairn.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      # A Service named cairn would set CAIRN_PORT to a URL.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        # Otherwise every start would walk the store and make the keys readable to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "cairn.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "cairn.selector" . | nindent 20 }}
          {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      containers:
        - name: cairn
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # A node remembers its flags, so a disabled feature needs its --no- form.
          args:
            - start
            - --name=$(POD_NAME)
            - --listen=0.0.0.0:4001
            - --bulk-port=4002
            - --advertise=$(POD_NAME).{{ $domain }}
            # Three seeds whatever the number of nodes, so that scaling restarts no pod.
            {{- range until 3 }}
            - --seed={{ $name }}-{{ . }}.{{ $domain }}:4001
            {{- end }}
            - --invite-file=/etc/cairn/invite/invite
            {{- if .Values.createNetwork }}
            - --founder={{ $name }}-0
            - --replicas={{ .Values.copies }}
            {{- end }}
            - --capacity={{ include "cairn.capacity" . }}
            - --host=0.0.0.0
            - --port=7401
            - --hostname=$(POD_NAME).{{ $domain }}
            {{- if .Values.s3.enabled }}
            - --s3
            - --s3-port=7480
            {{- range .Values.s3.domains }}
            - {{ printf "--s3-domain=%s" . | quote }}
            {{- end }}
            - --s3-domain={{ $name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
            - --s3-domain={{ $name }}.{{ .Release.Namespace }}.svc
            - --s3-domain={{ $name }}.{{ .Release.Namespace }}
            - --s3-domain={{ $name }}
            {{- else }}
            - --no-s3
            {{- end }}
            {{- if .Values.tls.secretName }}
            - --tls-cert=/etc/cairn/tls/tls.crt
            - --tls-key=/etc/cairn/tls/tls.key
            {{- else }}
            - --no-tls
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # The volume's root belongs to root, so the node could not make it private.
            - name: CAIRN_HOME
              value: /data/cairn
          ports:
            - { name: nodes, containerPort: 4001 }
            - { name: blocks, containerPort: 4002 }
            - { name: api, containerPort: 7401 }
            {{- if .Values.s3.enabled }}
            - { name: s3, containerPort: 7480 }
            {{- end }}
          startupProbe:
            httpGet: { path: /healthz, port: api, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ div .Values.startupSeconds 5 }}
          livenessProbe:
            httpGet: { path: /healthz, port: api, scheme: {{ $scheme }} }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: {{ $scheme }} }
            # Lets a restarted node catch up before a rolling update stops the next. Older Kubernetes ignores
            # minReadySeconds for parallel pods.
            initialDelaySeconds: 30
            periodSeconds: 10
            timeoutSeconds: 5
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: invite, mountPath: /etc/cairn/invite, readOnly: true }
            {{- if .Values.tls.secretName }}
            - { name: tls, mountPath: /etc/cairn/tls, readOnly: true }
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: invite
          secret:
            secretName: {{ include "cairn.inviteSecret" . | quote }}
            # It does not exist before the network does. The kubelet adds the file later.
            optional: true
        {{- if .Values.tls.secretName }}
        - name: tls
          secret:
            secretName: {{ .Values.tls.secretName | quote }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
