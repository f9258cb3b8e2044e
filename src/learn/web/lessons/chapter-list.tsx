import { Link } from "@tanstack/react-router";
import { backend } from "../../../console/web/ui/backend";
import { CHAPTERS, isPlayable } from "../../chapters/chapters";
import { LearningPathList } from "./way-list";
import { PROTOCOLS_WAY } from "./ways";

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
  wiped: "total disk loss",
  bucket: "tiered storage",
  mistake: "deleted topic",
  poison: "committed offset",
  group: "rebalance",
  queue: "share group",
  last: "log compaction",
  half: "transaction",
};

/** Lists the learning paths next to the chapters. The properties are the headings of the two lists. */
export function Contents({ ways, chapters }: { ways: string; chapters: string }) {
  return (
    <div className="onwards">
      <nav className="now" aria-label={ways}>
        <h2>{ways}</h2>
        <LearningPathList />
      </nav>
      <nav className="now" aria-label={chapters}>
        <h2>{chapters}</h2>
        <ChapterList />
      </nav>
    </div>
  );
}

/** Lists the chapters in which something fails, each with its Kafka term. */
function ChapterList() {
  return (
    <ul>
      {CHAPTERS.map((chapter) => (
        <li key={chapter.id}>
          <Link to="/" search={{ chapter: chapter.id }}>
            <b>{chapter.title}</b>{" "}
            <span className="minutes muted">
              {isPlayable(chapter, backend.isInPage) ? TERMS[chapter.id] : "needs holdfast up"}
            </span>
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
