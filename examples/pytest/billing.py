from contextlib import closing

from confluent_kafka import Consumer, KafkaException, Producer


def bill_next_order(config):
    """Writes an invoice for the next order, and then commits the order's offset."""
    group = {"group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    with closing(Consumer(config | group)) as consumer:
        consumer.subscribe(["orders"])
        order = consumer.poll(60)
        producer, errors = Producer(config), []
        producer.produce("invoices", b"invoice for " + order.value(), on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if errors[0]:
            raise KafkaException(errors[0])
        consumer.commit(order, asynchronous=False)
