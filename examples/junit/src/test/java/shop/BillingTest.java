package shop;

import static org.junit.jupiter.api.Assertions.*;

import holdfast.*;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.*;
import org.junit.jupiter.api.*;

@HoldfastTest(topics = {"orders", "invoices"})
class BillingTest {
  @BeforeAll
  static void firstOrder(Cluster cluster) {
    cluster.produce("orders", "tea");
  }

  static List<String> invoicesAfterBilling(Cluster cluster) throws Exception {
    Billing.billNextOrder(cluster.clientProperties());
    return cluster.records("invoices").stream().map(TopicRecord::text).toList();
  }

  @Test
  void anOrderSurvivesItsLeader(Cluster cluster) throws Exception {
    cluster.leader("orders").kill();
    assertEquals(List.of("invoice for tea"), invoicesAfterBilling(cluster));
  }

  @Test
  void aRejectedInvoiceIsWrittenLater(Cluster cluster) throws Exception {
    Fault fault = cluster.fail(Requests.of("Produce"), "POLICY_VIOLATION");
    assertThrows(ExecutionException.class, () -> Billing.billNextOrder(cluster.clientProperties()));
    fault.heal();
    assertEquals(List.of("invoice for tea"), invoicesAfterBilling(cluster));
  }

  @Test
  void anExpiredOrderGetsNoInvoice(Cluster cluster) throws Exception {
    cluster.advance(Duration.ofDays(8));
    cluster.produce("orders", "coffee");
    assertEquals(List.of("invoice for coffee"), invoicesAfterBilling(cluster));
  }

  @Test
  void aRestoredOrderIsBilledAgain(Cluster cluster) throws Exception {
    Snapshot unbilled = cluster.snapshot();
    Billing.billNextOrder(cluster.clientProperties());
    cluster.restore(unbilled);
    assertEquals(List.of("invoice for tea"), invoicesAfterBilling(cluster));
  }

  @Test
  void anOrderIsBilledTwiceIfTheMemberExpiresBeforeItsCommit(Cluster cluster) throws Exception {
    try (Hold hold = cluster.hold(Requests.of("OffsetCommit").times(1))) {
      var billing = new FutureTask<>(() -> invoicesAfterBilling(cluster));
      new Thread(billing).start();
      HeldRequest commit = hold.next(Duration.ofMinutes(1));
      cluster.expireMember(commit.group(), commit.memberId());
      commit.release();
      assertThrows(ExecutionException.class, billing::get);
    }
    assertEquals(List.of("invoice for tea", "invoice for tea"), invoicesAfterBilling(cluster));
  }
}
