package billing

import (
	"testing"
	"time"

	"holdfast"
)

func withFirstOrder(t *testing.T) *holdfast.Cluster {
	cluster := holdfast.Start(t, holdfast.Topics("orders", "invoices"))
	cluster.Produce("orders", holdfast.Text("tea"))
	return cluster
}

func billAndExpect(t *testing.T, cluster *holdfast.Cluster, want string) {
	t.Helper()
	if err := BillNextOrder(t.Context(), cluster.BrokerList); err != nil {
		t.Fatal(err)
	}
	if got := cluster.Records("invoices"); len(got) != 1 || string(got[0].Value) != want {
		t.Fatalf("got %v, want only %q", got, want)
	}
}

func TestOrderSurvivesItsLeader(t *testing.T) {
	cluster := withFirstOrder(t)
	cluster.Leader("orders", 0).Kill()
	billAndExpect(t, cluster, "invoice for tea")
}

func TestRejectedInvoiceIsWrittenLater(t *testing.T) {
	cluster := withFirstOrder(t)
	fault := cluster.Fail(holdfast.Requests{API: "Produce"}, "POLICY_VIOLATION")
	if BillNextOrder(t.Context(), cluster.BrokerList) == nil {
		t.Fatal("the error was not reported")
	}
	fault.Heal()
	billAndExpect(t, cluster, "invoice for tea")
}

func TestExpiredOrderGetsNoInvoice(t *testing.T) {
	cluster := withFirstOrder(t)
	cluster.Advance(8 * 24 * time.Hour)
	cluster.Produce("orders", holdfast.Text("coffee"))
	billAndExpect(t, cluster, "invoice for coffee")
}

func TestRestoredOrderIsBilledAgain(t *testing.T) {
	cluster := withFirstOrder(t)
	unbilled := cluster.Snapshot()
	billAndExpect(t, cluster, "invoice for tea")
	cluster.Restore(unbilled)
	billAndExpect(t, cluster, "invoice for tea")
}

func TestExpiredMemberCannotCommit(t *testing.T) {
	cluster := withFirstOrder(t)
	hold := cluster.Hold(holdfast.Requests{API: "OffsetCommit", Times: 1})
	billed := make(chan error, 1)
	go func() { billed <- BillNextOrder(t.Context(), cluster.BrokerList) }()
	commit := hold.NextWithin(time.Minute)
	cluster.ExpireMember(commit.Group, commit.MemberID)
	commit.Release()
	if <-billed == nil {
		t.Fatal("the error was not reported")
	}
}
