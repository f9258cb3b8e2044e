/** One run of a client command. */
export interface CommandCase {
  /** The command's row in the table of docs/rights.md. */
  readonly row: string;
  /** Command line; it may use the topic `orders`, the group `billing` and the transactional id `payer`. */
  readonly line: string;
  readonly input?: string;
  /** Expected text on standard output and standard error. */
  readonly shows: RegExp;
  /** First release of Apache Kafka that supports the command. */
  readonly since?: string;
  readonly requires?: "authorizer" | "two brokers";
  /** Whether the case needs a hanging transaction at `orders:0@4`. */
  readonly isHanging?: boolean;
}

/** Returns a case whose command line begins with `row`. */
function run(row: string, rest: string, shows: RegExp, more: Partial<CommandCase> = {}): CommandCase {
  return { row, line: `${row} ${rest}`.trim(), shows, ...more };
}

const ACL = "--topic news --principal User:reader --operation read";
const withAuthorizer = { requires: "authorizer" } as const;
const withTwoBrokers = { requires: "two brokers" } as const;

/** Every client command, in an order in which each case prepares the following ones. */
export const COMMAND_CASES: readonly CommandCase[] = [
  run("topic create", "orders:1:1", /^Created orders: 1 partition, replication factor 1\.$/m),
  run("topic create", "orders --if-not-exists", /^Already exists: orders: 1 partition, replication factor 1\.$/m),
  run("topic list", "", /^orders +1 +1$/m),
  run("topic describe", "orders", /^orders.*\n.*\n +0 +\d +0 +\d +\d\n+$/),
  run("status", "", /up; .* full ISR\.\n\nCluster \S+, controller \d/),
  run("recover", "--dry-run", /Nothing needs doing: every partition has a leader/),
  run("produce", "orders first", /1 record acknowledged by all/),
  run("produce", "orders --compression zstd", /1 record acknowledged by all/, { input: "second\n" }),
  run("produce --transactional-id", "payer orders third", /1 record committed/),
  run("consume", "orders --from-beginning --max-messages 3", /^first\nsecond\nthird\n$/),
  run("consume", "orders --last 1", /^third\n$/),
  run("consume", "orders --since 1d --contains SEC", /^second\n$/),
  run("consume", "orders --last 1 --contains s", /^second\n$/),
  run("trace", "orders:0@0", /orders-0 at 0: Committed/),
  run("group create", "billing --topic orders --to-earliest", /^orders +0 +- +0$/m),
  run("why", "orders:0@0 --group billing", /member/),
  run("consume --group", "billing orders --from-beginning --max-messages 2", /^first\nsecond\n$/),
  run("group list", "", /^billing +Empty /m),
  run("group describe", "billing", /^orders +0 +2 +4 +2\b/m),
  run("group reset", "billing --topic orders --to-offset 1", /^orders +0 +2 +1$/m),
  run("group alter", "billing consumer.session.timeout.ms=50000", /timeout\.ms = 50000/, { since: "4.0" }),
  run("transaction list", "", /^payer +CompleteCommit /m, { since: "3.0" }),
  run("transaction describe", "payer", /^payer: CompleteCommit/, { since: "3.0" }),
  run("transaction abort", "orders:0@4", /^Aborted the transaction/, { since: "3.0", isHanging: true }),
  run("produce", "orders last --acks 0", /1 record sent without acknowledgement/),
  run("topic alter --config", "retention.ms=7200000 orders", /retention\.ms = 7200000/),
  { row: "config alter topic/…", line: "config alter topic/orders segment.ms=7200000", shows: /= 7200000/ },
  { row: "config describe topic/…", line: "config describe topic/orders", shows: /^retention\.ms +7200000 +topic/m },
  { row: "config alter topic/…", line: "config delete topic/orders segment.ms", shows: /reset to its default/ },
  { row: "config describe group/…", line: "config describe group/billing", shows: / 50000 +group/, since: "4.0" },
  run("config alter broker", "log.retention.ms=7200000", /= 7200000/),
  { row: "config describe broker", line: "config describe broker/1 --all", shows: /^num\.partitions +1 /m },
  run("config list", "", /^broker\/1$.*^topic\/orders$/ms),
  run("acl create", ACL, /^allow +User:reader +read +topic +news/m, withAuthorizer),
  run("acl list", "--topic news", /^allow +User:reader +read +topic +news/m, withAuthorizer),
  run("acl delete", ACL, /^allow +User:reader +read +topic +news/m, withAuthorizer),
  run("user create", "alice", /^[\w-]{24}\n$/),
  run("user list", "", /^alice +SCRAM-SHA-512$/m),
  run("user delete", "alice --json", /"deleted":true/),
  run("quota set", "--client-id shop producer_byte_rate=4096 --json", /"value":4096/),
  run("quota list", "", /^client-id shop +producer_byte_rate +4096$/m),
  run("quota delete", "--client-id shop producer_byte_rate --json", /"value":null/),
  run("broker list", "", /^ +1 +running /m),
  run("broker moves", "", /^No partition is being moved/),
  run("topic reassign --cancel", "orders", /is not being moved/),
  run("topic reassign", "orders --replicas 0=1,2", /^Moved orders/m, withTwoBrokers),
  run("topic reassign", "orders --replicas 0=1", /^Moved orders/m, withTwoBrokers),
  run("topic reassign", "orders --replicas 0=2,1", /^Moved orders/m, withTwoBrokers),
  run("topic elect", "orders", /^Broker 2 leads orders-0/m, withTwoBrokers),
  run("topic alter --partitions", "2 orders", /orders has 2 partitions/),
  run("topic delete-records", "orders --before-offset 1 --yes", /^Deleted these records/m),
  run("group delete --topic", "orders:1 billing", /deleted the offsets/),
  run("group delete", "billing", /^Deleted billing/),
  run("consume --share", "billing orders --from-beginning --max-messages 1", /^(second|last)\n$/, { since: "4.2" }),
  run("topic delete", "orders", /^Deleted orders/),
];
