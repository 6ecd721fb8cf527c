"""A transactional producer with the default settings. Arguments: bootstrap, number of accounts.

Payment N has the amount N and goes to the account N modulo their number. Each transaction writes one payment for every
account to `payments` and the new sums to `balances`. It also commits the number of payments as an offset of the group
`payer`, from which the next process continues. Every other transaction overwrites the latest rows with a negative
amount, and is aborted. After SIGTERM, the program exits at its next commit.
"""
import signal
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

BOOTSTRAP, ACCOUNTS = sys.argv[1], int(sys.argv[2])
# Several batches make a transaction long enough for segments to end inside it.
BATCHES = 4
PAUSE_S = 0.05

signals = []
signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": "payer"})
group = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": "payer"})


def retrying(call, *args):
    while True:
        try:
            return call(*args)
        except KafkaException as error:
            # librdkafka passes NOT_COORDINATOR on to the caller of committed() while the coordinator moves.
            if not error.args[0].retriable() and error.args[0].code() != KafkaError.NOT_COORDINATOR:
                raise


def transact(first, should_commit):
    """Returns whether the transaction was committed."""
    offsets = {}

    def delivered(error, message):
        if error is None:
            offsets.setdefault(f"{message.topic()}-{message.partition()}", []).append(message.offset())

    producer.begin_transaction()
    try:
        progress = [TopicPartition("payments", 0, first + ACCOUNTS if should_commit else 0)]
        retrying(producer.send_offsets_to_transaction, progress, group.consumer_group_metadata())
        for batch in range(BATCHES):
            for number in range(first + batch, first + ACCOUNTS, BATCHES):
                account = number % ACCOUNTS
                amount, balance = (number, sum(range(account, number + 1, ACCOUNTS))) if should_commit else (-1, -1)
                producer.produce("payments", str(amount), f"{account}/{number}", on_delivery=delivered)
                producer.produce("balances", str(balance), str(account), on_delivery=delivered)
            producer.flush()
            time.sleep(PAUSE_S)
        if should_commit:
            retrying(producer.commit_transaction)
            return True
    except KafkaException as error:
        # After an error that requires an abort, produce() reports only that the state is wrong.
        if error.args[0].fatal():
            raise
        print("failed:", error, flush=True)
    retrying(producer.abort_transaction)
    for partition, written in offsets.items():
        print("aborted", partition, min(written), max(written), flush=True)
    return False


retrying(producer.init_transactions)
[stored] = retrying(group.committed, [TopicPartition("payments", 0)])
assert stored.error is None, stored
count = max(0, stored.offset)
print("resumed", count, flush=True)
while True:
    transact(max(0, count - ACCOUNTS), False)
    if transact(count, True):
        count += ACCOUNTS
        print("committed", count, flush=True)
        if signals:
            break
