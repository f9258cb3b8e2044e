import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { type ReactNode, useState } from "react";
import { onCluster } from "../../../admin/access/rights";
import { formatTimestamp, zoneName } from "../../moment";
import type { TransactionReport, TransactionsReport } from "../../shapes";
import { ActionButton } from "../access/action-button";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { Equivalent } from "../ui/equivalent";
import { BrokerTag, count, counted, DialogForm, ErrorNote, Loading } from "../ui/parts";
import { THAT_YOU_MAY_SEE } from "../ui/signed-in";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";

type TransactionLocation = TransactionReport["partitions"][number];

/** Lists open transactions and the partitions in which they block consumers. */
export function Page() {
  const [aborting, setAborting] = useState<TransactionLocation | null>(null);
  const report = useQuery({
    queryKey: ["transactions"],
    queryFn: () => ask<TransactionsReport>("/api/transactions"),
    refetchInterval: 3000,
  });
  const readOnly = useStatus().data?.readOnly ?? false;
  const { transactions = [], more = 0, unreportedPartitions = [] } = report.data ?? {};
  const held = transactions.flatMap(({ partitions }) => partitions.filter(({ waiting }) => waiting !== null));
  const open = transactions.length + more;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Transactions</p>
          <h1>
            {report.data === undefined
              ? "Transactions"
              : open === 0
                ? "No open transactions"
                : `${count(open)} open ${open === 1 ? "transaction" : "transactions"}`}
          </h1>
          {report.data === undefined ? null : (
            <p className="lede">
              {held.length === 0
                ? `No read_committed consumer is blocked${THAT_YOU_MAY_SEE && ` by a transaction${THAT_YOU_MAY_SEE}`}.`
                : `read_committed consumers wait in ${count(held.length)} partition${held.length === 1 ? "" : "s"}, at the start of the oldest transaction.`}
            </p>
          )}
        </div>
      </header>
      {report.isPending ? <Loading what="transactions" /> : null}
      <ErrorNote error={report.error} />
      {report.data !== undefined && open === 0 ? (
        <p className="muted">A transaction appears here until it is committed or aborted.</p>
      ) : null}
      {transactions.map((each) => (
        <Transaction
          key={`${each.producerId} ${each.transactionalId ?? JSON.stringify(each.partitions[0])}`}
          report={each}
          readOnly={readOnly}
          onAbort={setAborting}
        />
      ))}
      {transactions.length === 0 ? null : <p className="muted small">Times are in {zoneName()}.</p>}
      {more === 0 ? null : <p className="muted">{count(more)} more open transactions are not shown.</p>}
      {unreportedPartitions.length === 0 ? null : (
        <details className="card">
          <summary>
            {counted(unreportedPartitions.length, "partition")} could not be checked for open transactions
          </summary>
          <ul>
            {unreportedPartitions.map((each) => (
              <li key={each}>{each}</li>
            ))}
          </ul>
        </details>
      )}
      {aborting === null ? null : <AbortDialog place={aborting} onClose={() => setAborting(null)} />}
    </div>
  );
}

interface TransactionProps {
  readonly report: TransactionReport;
  readonly readOnly: boolean;
  onAbort(place: TransactionLocation): void;
}

function Transaction({ report, readOnly, onAbort }: TransactionProps) {
  const { transactionalId, state, coordinator, producerId, producerEpoch, since, endsBy, partitions } = report;
  const name = transactionalId ?? `Transaction of producer ${producerId}`;
  const isHanging = transactionalId === null;
  return (
    <section className="card" aria-label={name} data-transaction={state}>
      <header>
        <h2>{name}</h2>
        <span className={isHanging ? "tag bad" : "tag"}>{isHanging ? "✕ hanging" : state}</span>
        {isHanging ? (
          <ActionButton
            needs={onCluster("alter")}
            className="danger"
            disabled={readOnly}
            onClick={() => onAbort(partitions[0])}
          >
            Abort …
          </ActionButton>
        ) : null}
      </header>
      <dl className="card-facts">
        <Fact title="Producer">
          {producerId}, epoch {producerEpoch}
        </Fact>
        <Fact title={isHanging ? "Last write" : "Started"}>{since === null ? "–" : formatTimestamp(since)}</Fact>
        <Fact title="Coordinator">{coordinator === null ? "none" : <BrokerTag id={coordinator} />}</Fact>
        <Fact title="Ends">
          {isHanging
            ? "only if aborted here"
            : endsBy === null
              ? "now; markers are being written"
              : `by its producer, or by timeout at ${formatTimestamp(endsBy)}`}
        </Fact>
      </dl>
      <Table
        label={`Partitions of ${name}`}
        columns={COLUMNS}
        rows={partitions}
        isStacked
        rowKey={({ topic, partition }) => `${topic}-${partition}`}
      />
    </section>
  );
}

function Fact({ title, children }: { title: string; children: ReactNode }) {
  return (
    <div>
      <dt>{title}</dt>
      <dd>{children}</dd>
    </div>
  );
}

const COLUMNS: readonly Column<TransactionLocation>[] = [
  {
    title: "Partition",
    cell: ({ topic, partition, startOffset }) => (
      <Link
        to="/topics"
        search={{
          topic,
          tab: "messages",
          partition: String(partition),
          ...(startOffset === null ? {} : { from: String(startOffset) }),
        }}
      >
        {topic}-{partition}
      </Link>
    ),
  },
  {
    title: "Start offset",
    isNumber: true,
    cell: ({ startOffset }) => (startOffset === null ? "–" : count(startOffset)),
  },
  {
    title: "read_committed consumers",
    className: ({ waiting }) => (waiting === null ? "muted" : "warn"),
    cell: ({ waiting, startOffset }) =>
      waiting === null
        ? startOffset === null
          ? "not blocked"
          : "blocked by an older transaction"
        : `! blocked at ${count(startOffset ?? 0)}, ${count(waiting)} offset${waiting === 1 ? "" : "s"} before the end`,
  },
];

/**
 * Renders a dialog that aborts a hanging transaction. The user must type the topic's name first.
 */
function AbortDialog({ place, onClose }: { place: TransactionLocation; onClose(): void }) {
  const { topic, partition, startOffset } = place;
  const [typed, setTyped] = useState("");
  const abort = useChange((send) => send("/api/transactions/abort", { topic, partition, startOffset, typed }), onClose);
  return (
    <DialogForm
      title={`Abort the transaction at offset ${startOffset} of ${topic}-${partition}`}
      action="Abort"
      isDanger
      isIncomplete={typed !== topic}
      work={abort}
      onClose={onClose}
    >
      <p>read_committed consumers will skip the transaction's records. Type the topic's name to confirm.</p>
      <label className="field">
        <span>Name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <Equivalent words={["transaction", "abort", `${topic}:${partition}@${startOffset}`]} />
    </DialogForm>
  );
}
