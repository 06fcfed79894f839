package requests

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file makes kubectl cnmsql password rotate reversible. The plugin keeps the replaced password in the generated
// Secret. The operator removes it once the server has the new one, and puts it back if the server refuses that, so the
// plugin need not keep running. A password that the user writes into a Secret starts no such rotation.

const (
	keyReplaced       = "password-before-rotation"
	annotationRefused = "mysql.cnmsql.co/rotation-refused"
)

// BeginRotation writes a new password. If an earlier rotation is pending, the password before that one remains the way back.
func BeginRotation(s *corev1.Secret, password string) {
	if s.Data == nil {
		s.Data = map[string][]byte{}
	}
	if current := s.Data[api.SecretKeyPassword]; len(current) > 0 && !PendingRotation(s) {
		s.Data[keyReplaced] = current
	}
	s.Data[api.SecretKeyPassword] = []byte(password)
	delete(s.Annotations, annotationRefused)
}

// PendingRotation reports whether a rotation awaits ConfirmRotation or UndoRotation.
func PendingRotation(s *corev1.Secret) bool {
	immutable := s.Immutable != nil && *s.Immutable
	return len(s.Data[keyReplaced]) > 0 && !immutable
}

// ConfirmRotation ends a rotation that the server has accepted.
func ConfirmRotation(s *corev1.Secret) { delete(s.Data, keyReplaced) }

// UndoRotation restores the password that a pending rotation replaced, and records the server's error.
func UndoRotation(s *corev1.Secret, cause string) {
	s.Data[api.SecretKeyPassword] = s.Data[keyReplaced]
	delete(s.Data, keyReplaced)
	metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationRefused, cause)
}

// RotationRefusal describes the last rotation if it was undone, and is empty otherwise.
func RotationRefusal(s *corev1.Secret) string {
	cause, undone := s.Annotations[annotationRefused]
	if !undone {
		return ""
	}
	return "the server refused the new password, so Secret " + s.Name + " has the previous one again: " + cause +
		". Fix that and rotate again, or write a password that the server accepts into the Secret"
}
