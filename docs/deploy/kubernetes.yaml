# Push the image of the Dockerfile to your registry and name it below, twice. Then:
# kubectl create secret generic tardigrade --from-file=admin-password=FILE
# kubectl apply --filename kubernetes.yaml
# After a change of the ConfigMap: kubectl rollout restart statefulset tardigrade
apiVersion: v1
kind: ConfigMap
metadata: { name: tardigrade }
data:
  tardigrade.yaml: |
    data: /data/gateway
    # Add the names and addresses by which clients outside this namespace reach the Service.
    authority: { names: [tardigrade] }
    mqtt: { host: 0.0.0.0, port: 8883, tls: { cert: auto, key: auto } }
    http: { host: 0.0.0.0, port: 8443, tls: { cert: auto, key: auto } }
---
apiVersion: v1
kind: Service
metadata: { name: tardigrade }
spec:
  selector: { app: tardigrade }
  ports:
    - { name: mqtts, port: 8883 }
    - { name: https, port: 8443 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: tardigrade }
spec:
  serviceName: tardigrade
  # Further replicas would be separate sites unless you join them: docs/guides/sites.md.
  replicas: 1
  selector:
    matchLabels: { app: tardigrade }
  template:
    metadata:
      labels: { app: tardigrade }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        - name: first-user
          image: registry.example.com/tardigrade:0.8.0
          command:
            - sh
            - -c
            - test -e /data/gateway/access.json || tardi user add admin --role admin --password-stdin < /secret/admin-password
          securityContext: &confined
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # The gateway has the same resources. A namespace with a quota refuses a container that states none.
          resources: &resources
            requests: { cpu: 100m, memory: 160Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/tardigrade }
            - { name: secret, mountPath: /secret }
      containers:
        - name: gateway
          image: registry.example.com/tardigrade:0.8.0
          securityContext: *confined
          # The variables that keys such as passwordEnv name.
          envFrom: [{ secretRef: { name: tardigrade-env, optional: true } }]
          resources: *resources
          # After a crash the whole state is read first.
          startupProbe: { httpGet: { path: /startupz, port: 8443, scheme: HTTPS }, periodSeconds: 5, failureThreshold: 720 }
          livenessProbe: { httpGet: { path: /healthz, port: 8443, scheme: HTTPS }, timeoutSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: 8443, scheme: HTTPS }, timeoutSeconds: 10 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/tardigrade }
            - { name: tls, mountPath: /tls }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: tardigrade } }
        # Certificates, such as those of forward.tls.
        - { name: tls, secret: { secretName: tardigrade-tls, optional: true } }
        - { name: tmp, emptyDir: {} }
        - { name: secret, secret: { secretName: tardigrade } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
