# SPDX-License-Identifier: BSD-3-Clause
# Runs three nodes on Kubernetes. docs/deploying.md explains how to create the cluster.
apiVersion: v1
kind: Service
metadata:
  name: bulwark
spec:
  clusterIP: None
  # Nodes must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {app: bulwark}
  ports:
    - {name: links, port: 7000}
    - {name: admin, port: 7200}
    - {name: monitor, port: 7300}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: bulwark
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: bulwark}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: bulwark
spec:
  serviceName: bulwark
  replicas: 3
  # With OrderedReady, the second pod would wait for the first, which alone has no quorum.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: bulwark}
  template:
    metadata:
      labels: {app: bulwark}
    spec:
      # Keep this above 2 * drain-ms + 7 s. No preStop hook is needed: SIGTERM drains the node, and it remains a member.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7000
        runAsGroup: 7000
        fsGroup: 7000
        # Otherwise each start makes the node's keys readable for the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: bulwark}
        # With three zones, each gets one pod. DoNotSchedule would leave all pods pending in a cluster without zones.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: bulwark}
      containers:
        - name: bulwark
          image: registry.example/bulwark:0.3.0
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # Kubernetes 1.35 and later copy this label from the machine to the pod. Without it, the node has no zone.
            - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
          args:
            - node
            - --data=/var/lib/bulwark/default
            - --address=$(POD).bulwark
            - --zone
            - $(ZONE)
            - --join=bulwark:7200
            - --token-file=/etc/bulwark/invitation/token
            - --monitor=0.0.0.0:7300
            - --supervised
            - --log-format=json
          ports:
            - {name: links, containerPort: 7000}
            - {name: admin, containerPort: 7200}
            - {name: monitor, containerPort: 7300}
          # A node serves no HTTP while it waits to join. After one day it is restarted and continues to wait.
          startupProbe:
            httpGet: {path: /livez, port: monitor}
            periodSeconds: 2
            failureThreshold: 43200
          livenessProbe:
            httpGet: {path: /livez, port: monitor}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 4
          readinessProbe:
            httpGet: {path: /readyz, port: monitor}
            periodSeconds: 2
            failureThreshold: 2
          resources:
            # A node sizes its caches by its memory limit, and refuses work before it reaches it.
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/bulwark}
            - {name: invitation, mountPath: /etc/bulwark/invitation, readOnly: true}
            - {name: backups, mountPath: /etc/bulwark/backups, readOnly: true}
      volumes:
        - name: invitation
          secret: {secretName: bulwark-invitation, optional: true, defaultMode: 0440}
        - name: backups
          secret: {secretName: bulwark-backups, optional: true, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
