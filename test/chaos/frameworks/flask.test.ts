import { pythonSkipReason } from "../../support/tools.ts";
import { startPostgres, unlessPostgres } from "../databases.ts";
import { pythonService } from "../python-services.ts";
import { testSamples } from "../samples.ts";

/** A record is missed for as long as the patience lasts. */
const QUICK = { patienceMs: 8000 };

testSamples(
  "Flask with PostgreSQL",
  pythonSkipReason() || unlessPostgres,
  async (variant, context) => {
    const { address, query } = await startPostgres(context);
    return {
      ...(await pythonService("flask_orders.py", variant)),
      ...{ input: undefined, inputHttp: "/orders", output: "orders" },
      dependency: `DATABASE_URL=postgresql://postgres@${address}/postgres`,
      outageMs: 3000,
      setup: query("create table invoices (id int); create table outbox (id int, seq serial)"),
      check: query("table invoices"),
    };
  },
  [
    { variant: "outbox", judgedBy: "ids" },
    { variant: "outbox-cursor", options: QUICK, bug: ["kill-during-write", "lost", /committed late/] },
    {
      variant: "outbox-ignores-errors",
      options: { ...QUICK, only: ["send-fails", "kill-after-commit"] },
      bug: ["send-fails", "lost", /relay of your outbox.*delivery callback/],
    },
    {
      variant: "event-in-transaction",
      options: QUICK,
      bug: ["write-fails", "inconsistent", /before the row is committed/],
    },
    {
      variant: "row-first",
      options: QUICK,
      bug: ["send-fails", "inconsistent", /nothing repeats a send.*Use an outbox/],
    },
    {
      variant: "event-first",
      options: QUICK,
      bug: ["write-fails", "inconsistent", /before the row is committed/],
      isInGate: true,
    },
    {
      variant: "outbox-deletes-first",
      options: QUICK,
      bug: ["kill-after-commit", "lost", /only after the send is acknowledged/],
    },
  ],
);
