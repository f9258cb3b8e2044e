from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
from billing import bill_next_order
from confluent_kafka import KafkaException


@pytest.fixture(autouse=True)
def first_order(holdfast):
    holdfast.create_topic("orders")
    holdfast.create_topic("invoices")
    holdfast.produce("orders", ["tea"])


def invoices_after_billing(holdfast):
    bill_next_order(holdfast.client_config())
    return [record.text() for record in holdfast.records("invoices")]


def test_an_order_survives_its_leader(holdfast):
    holdfast.leader("orders").kill()
    assert invoices_after_billing(holdfast) == ["invoice for tea"]


def test_a_rejected_invoice_is_written_later(holdfast):
    with holdfast.fault("error", api="Produce", error="POLICY_VIOLATION"), pytest.raises(KafkaException):
        bill_next_order(holdfast.client_config())
    assert invoices_after_billing(holdfast) == ["invoice for tea"]


def test_an_expired_order_gets_no_invoice(holdfast):
    holdfast.advance(timedelta(days=8))
    holdfast.produce("orders", ["coffee"])
    assert invoices_after_billing(holdfast) == ["invoice for coffee"]


def test_a_restored_order_is_billed_again(holdfast):
    unbilled = holdfast.snapshot()
    bill_next_order(holdfast.client_config())
    holdfast.restore(unbilled)
    assert invoices_after_billing(holdfast) == ["invoice for tea"]


def test_an_order_is_billed_twice_if_the_member_expires_before_its_commit(holdfast):
    with ThreadPoolExecutor() as pool, holdfast.hold("OffsetCommit", times=1) as hold:
        billing = pool.submit(bill_next_order, holdfast.client_config())
        commit = hold.next(timeout=60)
        holdfast.expire_member(commit.group, commit.member_id)
        commit.release()
        assert "UNKNOWN_MEMBER_ID" in str(billing.exception())
    assert invoices_after_billing(holdfast) == ["invoice for tea", "invoice for tea"]
