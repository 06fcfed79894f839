apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true}
  x509: {clientCAFile: @STATE@/pki/ca.crt}
authorization: {mode: Webhook}
tlsCertFile: @STATE@/pki/serving-@NODE@.crt
tlsPrivateKeyFile: @STATE@/pki/serving-@NODE@.key
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
# Several kubelets share one cgroup tree; each sees its own pods only.
cgroupRoot: /@CGROUP@
failCgroupV1: false
failSwapOn: false
clusterDNS: ["@DNSIP@"]
clusterDomain: @DNSDOMAIN@
resolvConf: @NODEDIR@/resolv.conf
healthzBindAddress: 127.0.0.1
# The lab does not react to how full the disk is.
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: "0%", nodefs.inodesFree: "0%", imagefs.available: "0%", imagefs.inodesFree: "0%"}
# A lost node is noticed in seconds: see --node-monitor-grace-period.
nodeStatusUpdateFrequency: 4s
nodeStatusReportFrequency: 1m
nodeLeaseDurationSeconds: 8
featureGates: {KubeletCrashLoopBackOffMax: true} # off by default before 1.35
crashLoopBackOff: {maxContainerRestartPeriod: @RESTARTDELAY@}
syncFrequency: 30s
volumePluginDir: /var/lib/kubelet/volume-plugins
enableProfilingHandler: false
enableDebuggingHandlers: true
logging: {format: text}
shutdownGracePeriod: 0s
# Raising the hard limit of open files or lowering an OOM score needs CAP_SYS_RESOURCE.
maxOpenFiles: 16384
oomScoreAdj: 0
