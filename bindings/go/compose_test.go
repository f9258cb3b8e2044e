package holdfast

import (
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"testing"
)

type lines chan string

func (l lines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestComposeFileStartsItsBrokerWhichNamesOldClients(t *testing.T) {
	cluster := Start(t, Compose("../compose.json"))
	cluster.Leader("orders", 1)
	logged := make(lines, 10)
	log.SetOutput(logged)
	defer log.SetOutput(os.Stderr)
	connection, err := net.Dial("tcp", fmt.Sprint("localhost:", cluster.ServicePort("kafka", 29092)))
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	if _, err := connection.Write([]byte{0, 0, 0, 11, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1, 'a'}); err != nil {
		t.Fatal(err)
	}
	if line := <-logged; !strings.Contains(line, "version 1 of Produce") {
		t.Fatalf("got %q, want the request", line)
	}
}
