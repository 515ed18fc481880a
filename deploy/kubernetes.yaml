# Three nodes with a disk each: kubectl apply -f deploy/kubernetes.yaml
# Clients in the cluster use https://reknit:8080, with certs/ca.pem and a token. Redis clients use reknit:6379 with TLS as
# their Sentinel, with the master `mymaster` and a token as both passwords.
# The pods wait for a Secret with the certificates and tokens. Create it first, here for the namespace `default`:
#
#   for pod in reknit-0 reknit-1 reknit-2; do
#     reknit cert create $pod --host reknit --host $pod.reknit-nodes --host $pod.reknit-nodes.default.svc
#   done
#   reknit token operator --scopes admin >>tokens 2>operator.token
#   kubectl create secret generic reknit-tls --from-file=tokens --from-file=certs/ca.pem $(printf -- '--from-file=%s ' certs/reknit-*)
#
# To shrink, let the node with the highest number leave, and only then remove its pod. Its container fails to start in between.
# A pod that gets that disk later would fail, too, so delete the claim.
#
#   kubectl port-forward pod/reknit-3 8080 &
#   REKNIT_TOKEN=$(cat operator.token) reknit --node https://localhost:8080 --ca certs/ca.pem members leave
#   kubectl scale statefulset reknit --replicas=3    # once `reknit members` at another node shows it as `left`
#   kubectl delete pvc data-reknit-3
---
# The address of each node for the others: reknit-0.reknit-nodes, and so on.
apiVersion: v1
kind: Service
metadata: { name: reknit-nodes }
spec:
  clusterIP: None
  # A node has to find the others before it is ready.
  publishNotReadyAddresses: true
  selector: { app: reknit }
  ports: [{ name: http, port: 8080 }, { name: redis, port: 6379 }]
---
apiVersion: v1
kind: Service
metadata: { name: reknit }
spec:
  selector: { app: reknit }
  ports: [{ name: http, port: 8080 }, { name: redis, port: 6379 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: reknit }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: reknit } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: reknit }
spec:
  serviceName: reknit-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: reknit } }
  template:
    metadata: { labels: { app: reknit } }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: reknit
          # The image from deploy/Dockerfile. Load it into the cluster, or push it and name your registry here.
          image: reknit
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          ports: [{ name: http, containerPort: 8080 }, { name: redis, containerPort: 6379 }]
          env:
            # A pod keeps its name and its disk, so the node keeps its id.
            - { name: REKNIT_NODE_ID, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: REKNIT_ADVERTISE_ADDRESS, value: "$(REKNIT_NODE_ID).reknit-nodes:8080" }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: REKNIT_REDIS_PORT, value: "6379" }
            - { name: REKNIT_REDIS_ADVERTISE_ADDRESS, value: "$(REKNIT_NODE_ID).reknit-nodes.$(NAMESPACE).svc:6379" }
            - { name: REKNIT_SEED_NODES, value: "reknit-0.reknit-nodes:8080,reknit-1.reknit-nodes:8080,reknit-2.reknit-nodes:8080" }
            - { name: REKNIT_TLS_AUTHORITY, value: /etc/reknit/ca.pem }
            - { name: REKNIT_TLS_CERTIFICATE, value: "/etc/reknit/$(REKNIT_NODE_ID).pem" }
            - { name: REKNIT_TLS_KEY, value: "/etc/reknit/$(REKNIT_NODE_ID)-key.pem" }
            - { name: REKNIT_TOKENS_FILE, value: /etc/reknit/tokens }
            - { name: REKNIT_LOG_FORMAT, value: json }
          livenessProbe: { httpGet: { path: /livez, port: http, scheme: HTTPS }, periodSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: http, scheme: HTTPS }, periodSeconds: 5 }
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /etc/reknit, readOnly: true }
      volumes:
        - { name: secrets, secret: { secretName: reknit-tls } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 10Gi } } }
