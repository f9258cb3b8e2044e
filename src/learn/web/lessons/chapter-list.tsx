import { Link } from "@tanstack/react-router";
import { CHAPTERS } from "../../chapters/chapters";
import { PROTOCOLS_WAY } from "./protocols/way";

/** Kafka term that each chapter explains, by chapter id. */
const TERMS: Readonly<Record<string, string>> = {
  early: "acks=1",
  late: "in-sync replicas",
  all: "durability",
  quorum: "availability",
  alone: "replication factor",
  refused: "min.insync.replicas",
  slow: "replica.lag.time.max.ms",
  sleep: "leader epoch",
  twice: "idempotent producer",
  force: "unclean leader election",
  empty: "damaged replica",
  mistake: "deleted topic",
  poison: "committed offset",
  group: "rebalance",
  last: "log compaction",
  half: "transaction",
};

/** Lists the chapters in which something fails, each with its Kafka term. */
export function ChapterList() {
  return (
    <ul>
      {CHAPTERS.map(({ id, title }) => (
        <li key={id}>
          <Link to="/" search={{ chapter: id }}>
            <b>{title}</b> <span className="minutes muted">{TERMS[id]}</span>
          </Link>
        </li>
      ))}
      <li>
        <Link to="/learn" search={{ way: PROTOCOLS_WAY.id }}>
          <b>{PROTOCOLS_WAY.name}</b> <span className="minutes muted">{PROTOCOLS_WAY.what}</span>
        </Link>
      </li>
    </ul>
  );
}
