package fleet

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// issue writes a Certificate's Secret and status as cert-manager does. An issuer has the name of its CA's Secret.
func (f *Fleet) issue(ctx context.Context, c *cmv1.Certificate) (ctrl.Result, error) {
	if len(c.Status.Conditions) > 0 {
		return ctrl.Result{}, nil
	}
	spec, ca := &c.Spec, &corev1.Secret{}
	if !spec.IsCA {
		if err := f.client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: spec.IssuerRef.Name}, ca); err != nil {
			return ctrl.Result{RequeueAfter: probePeriod}, client.IgnoreNotFound(err)
		}
	}
	now := metav1.Now()
	data, err := sign(spec, ca, now.Time)
	if err != nil {
		return ctrl.Result{}, err
	}
	secret := &corev1.Secret{Type: corev1.SecretTypeTLS, Data: data, ObjectMeta: metav1.ObjectMeta{
		Namespace: c.Namespace, Name: spec.SecretName, Labels: spec.SecretTemplate.Labels,
		Annotations: map[string]string{
			cmv1.AltNamesAnnotationKey: strings.Join(spec.DNSNames, ","), cmv1.CertificateNameKey: c.Name, cmv1.CommonNameAnnotationKey: spec.CommonName,
			cmv1.IPSANAnnotationKey: strings.Join(spec.IPAddresses, ","), cmv1.URISANAnnotationKey: "", cmv1.IssuerGroupAnnotationKey: spec.IssuerRef.Group,
			cmv1.IssuerKindAnnotationKey: spec.IssuerRef.Kind, cmv1.IssuerNameAnnotationKey: spec.IssuerRef.Name,
		},
	}}
	if err := f.client.Create(ctx, secret); client.IgnoreAlreadyExists(err) != nil {
		return ctrl.Result{}, err
	}
	before, end := client.MergeFrom(c.DeepCopy()), now.Add(spec.Duration.Duration)
	c.Status = cmv1.CertificateStatus{
		NotBefore: &now, NotAfter: &metav1.Time{Time: end}, RenewalTime: &metav1.Time{Time: end.Add(-spec.RenewBefore.Duration)}, Revision: new(1),
		Conditions: []cmv1.CertificateCondition{{
			Type: cmv1.CertificateConditionReady, Status: cmmeta.ConditionTrue, ObservedGeneration: c.Generation, LastTransitionTime: &now,
			Reason: "Ready", Message: "Certificate is up to date and has not expired",
		}},
	}
	return ctrl.Result{}, f.client.Status().Patch(ctx, c, before)
}

// sign returns the content of a TLS Secret. A CA signs itself.
func sign(spec *cmv1.CertificateSpec, ca *corev1.Secret, now time.Time) (map[string][]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: spec.CommonName}, DNSNames: spec.DNSNames, NotBefore: now, NotAfter: now.Add(spec.Duration.Duration),
		IsCA: spec.IsCA, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	signer := tls.Certificate{Leaf: template, PrivateKey: key}
	if spec.IsCA {
		template.KeyUsage |= x509.KeyUsageCertSign
	} else if signer, err = tls.X509KeyPair(ca.Data[corev1.TLSCertKey], ca.Data[corev1.TLSPrivateKeyKey]); err != nil {
		return nil, err
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, signer.Leaf, key.Public(), signer.PrivateKey)
	if err != nil {
		return nil, err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	data := map[string][]byte{
		corev1.TLSCertKey:       pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		corev1.TLSPrivateKeyKey: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
		api.SecretKeyCA:         ca.Data[corev1.TLSCertKey],
	}
	if spec.IsCA {
		data[api.SecretKeyCA] = data[corev1.TLSCertKey]
	}
	return data, err
}
