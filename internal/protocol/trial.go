package protocol

// Files of the Pod that tries a new server image before a rollout.
const (
	// TrialFile holds the TrialRequest.
	TrialFile = "/etc/cnmsql/trial/request.json"
	// TrialResultFile receives the TrialResult. It is the container's termination message.
	TrialResultFile = "/dev/termination-log"
)

// TrialRequest is the configuration that the image's server must accept.
type TrialRequest struct {
	Settings     ServerSettings `json:"settings"`
	BinlogFormat string         `json:"binlogFormat,omitempty"`
	// Components and Tuning are those of spec.mysql.
	Components []string `json:"components,omitempty"`
	Tuning     string   `json:"tuning,omitempty"`
	// Group is set for a Cluster with Group Replication.
	Group bool `json:"group,omitempty"`
}

// TrialResult is the outcome of a trial.
type TrialResult struct {
	// Version is the server's output for --version.
	Version string `json:"version,omitempty"`
	// Error is why the image has no usable server. ConfigError is why that server rejects the configuration.
	Error       string `json:"error,omitempty"`
	ConfigError string `json:"configError,omitempty"`
}
