package redpanda

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"holdfast/kafka"
)

func TestRegistryHasTheCertificateAndTheUsers(t *testing.T) {
	// The server only provides a certificate for 127.0.0.1, and a client that trusts it.
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	encode := func(kind string, data []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}) }
	container, err := RunContainer(context.Background(),
		WithTLS(encode("CERTIFICATE", server.Certificate().Raw), encode("PRIVATE KEY", key)),
		WithEnableSASL(), WithEnableKafkaAuthorization(), WithSuperusers("admin", "other"),
		WithEnableSchemaRegistryHTTPBasicAuth(), WithNewServiceAccount("shop", "example"))
	kafka.CleanupContainer(t, container)
	if err != nil {
		t.Fatal(err)
	}
	for password, want := range map[string]int{"example": http.StatusOK, "other": http.StatusUnauthorized} {
		response, err := server.Client().Get(strings.Replace(container.Cluster.RegistryURL, "https://", "https://shop:"+password+"@", 1) + "/subjects")
		if err != nil || response.StatusCode != want {
			t.Fatalf("got %v and %v, want %d", response, err, want)
		}
		response.Body.Close()
	}
}
