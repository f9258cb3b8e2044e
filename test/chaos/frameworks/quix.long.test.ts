import { pythonSkipReason } from "../../support/tools.ts";
import { startPostgres, unlessPostgres } from "../databases.ts";
import { pythonService } from "../python-services.ts";
import { advises, testSamples } from "../samples.ts";

const TABLES = `drop table if exists totals, counted;
  create table totals (customer text primary key, total int); create table counted (id int primary key)`;

testSamples(
  "Quix Streams with totals in PostgreSQL",
  pythonSkipReason() || unlessPostgres,
  async (variant, context) => {
    const { address, query } = await startPostgres(context);
    return {
      ...(await pythonService("quix_totals.py", variant)),
      record: '{"id":{{id}},"customer":"c-{{key}}","amount":20}',
      dependency: `DATABASE_URL=host=127.0.0.1 port=${address.split(":")[1]} user=postgres`,
      outageMs: 3000,
      setup: query(TABLES),
      output: undefined,
      check: query("table totals"),
      aggregate: true,
    };
  },
  [
    { variant: "counts-once", judgedBy: "state" },
    { variant: "counts-again", bug: ["kill-before-commit", "duplicated", /same transaction as the totals/] },
    {
      variant: "ignores-errors",
      bug: ["write-fails", "lost", advises("quix-streams", "check-writes")],
      isInGate: true,
    },
    { variant: "fails-on-invalid", bug: ["poison", "stalled", advises("quix-streams", "poison")] },
  ],
);
