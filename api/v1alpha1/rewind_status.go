package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MaxPromotions is how many entries status.promotions keeps.
const MaxPromotions = 16

// Promotion is one entry of status.promotions.
type Promotion struct {
	// Generation is the currentPrimaryGeneration that the promotion started.
	Generation int64 `json:"generation"`
	// Instance is the instance that was promoted.
	Instance string `json:"instance"`
	// Lossless is true if it was known to have every commit that the previous primary confirmed to a client.
	// +optional
	Lossless bool `json:"lossless,omitempty"`
}

// RewindStatus is the last rewind of an instance's binary log.
type RewindStatus struct {
	// Instance is the former primary.
	Instance string `json:"instance"`
	// Generation is the currentPrimaryGeneration that it was rewound for.
	Generation int64 `json:"generation"`
	// GTIDSet holds the transactions that it rolled back.
	// +optional
	GTIDSet string `json:"gtidSet,omitempty"`
	// File is the binary log, in the instance's container, in which they are saved.
	// +optional
	File string `json:"file,omitempty"`
	// At is when they were removed, by the instance's clock.
	// +optional
	At *metav1.Time `json:"at,omitempty"`
}

// RecentPromotions returns status.promotions as it should be: its last entry is the current primary's promotion, also
// before the operator has recorded it. The result may share memory with the status.
func (s *ClusterStatus) RecentPromotions() []Promotion {
	if s.CurrentPrimary == "" {
		return nil // The generations start again after the status was lost.
	}
	current := Promotion{Generation: s.CurrentPrimaryGeneration, Instance: s.CurrentPrimary}
	if t := s.PrimaryTransition; t != nil && t.Generation == current.Generation && t.To == current.Instance {
		current.Lossless = t.Lossless
	}
	n := len(s.Promotions)
	for ; n > 0 && s.Promotions[n-1].Generation >= current.Generation; n-- {
		if p := s.Promotions[n-1]; p.Generation == current.Generation && p.Instance == current.Instance {
			return s.Promotions[:n:n]
		}
	}
	return append(s.Promotions[max(n+1-MaxPromotions, 0):n:n], current)
}
