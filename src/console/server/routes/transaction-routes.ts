import type { Hono } from "hono";
import { reportTransactions } from "../../../admin/transaction-report.ts";
import { abortHangingTransaction, formatTransactionStart } from "../../../admin/transactions.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { requireTypedName } from "./request-fields.ts";

/** Adds the routes that list transactions and abort hanging ones. */
export function addTransactionRoutes(app: Hono, { target, feed }: ServedCluster): void {
  app.get("/api/transactions", async (context) => context.json(await target.ask(reportTransactions)));
  app.post("/api/transactions/abort", async (context) => {
    const { topic, partition, startOffset, typed } = await context.req.json<{
      topic: string;
      partition: number;
      startOffset: number;
      typed: string;
    }>();
    requireTypedName(typed, topic, "topic");
    const place = { topic: String(topic), partition: Number(partition), startOffset: Number(startOffset) };
    const ended = await target.ask((admin) => abortHangingTransaction(admin, place));
    audit(feed, `aborted the transaction of producer ${ended.producerId} at ${formatTransactionStart(ended)}`);
    return context.json(ended);
  });
}
