package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// Produces COUNT records with franz-go, one every PAUSE_MS. CLIENT_SETTINGS has librdkafka's names.
func produceWithOAuth(brokers []string, topic string, words []string) {
	var settings map[string]string
	must(json.Unmarshal([]byte(os.Getenv("CLIENT_SETTINGS")), &settings))
	authority, err := os.ReadFile(settings["ssl.ca.location"])
	must(err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority)
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: trusted}),
		kgo.SASL(oauth.Oauth(func(context.Context) (oauth.Auth, error) { return requestToken(settings) })),
	)
	must(err)
	defer client.Close()
	must(client.Ping(context.Background()))
	count, _ := strconv.Atoi(words[0])
	pauseMs, _ := strconv.Atoi(words[1])
	for range count {
		must(client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Value: []byte("tea")}).FirstErr())
		time.Sleep(time.Duration(pauseMs) * time.Millisecond)
	}
}

func requestToken(settings map[string]string) (oauth.Auth, error) {
	form := strings.NewReader(url.Values{"grant_type": {"client_credentials"}}.Encode())
	request, err := http.NewRequest("POST", settings["sasl.oauthbearer.token.endpoint.url"], form)
	must(err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.SetBasicAuth(settings["sasl.oauthbearer.client.id"], settings["sasl.oauthbearer.client.secret"])
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return oauth.Auth{}, err
	}
	defer response.Body.Close()
	var issued struct {
		Token string `json:"access_token"`
	}
	err = json.NewDecoder(response.Body).Decode(&issued)
	return oauth.Auth{Token: issued.Token}, err
}
