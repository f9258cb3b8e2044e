import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { Throughput, TopicEndOffsets } from "../../shapes";
import { ThroughputHistory } from "../../throughput-history";
import { formatRate } from "../../why-lag";
import { ask } from "../ui/api";
import { backend } from "../ui/backend";
import { counted } from "../ui/parts";

const REFRESH_MS = 2000;
const MAX_BUSIEST = 5;
const NOT_MEASURED: Throughput = { points: [], topics: [] };

/** Brokers that run in the page have no server to keep their history. */
const historyInPage = new ThroughputHistory();

async function fetchThroughput(): Promise<Throughput> {
  if (!backend.isInPage) return ask<Throughput>("/api/throughput");
  const at = backend.now();
  historyInPage.add(at, await ask<readonly TopicEndOffsets[]>("/api/ends"));
  return historyInPage.report;
}

/** Returns the rates at which topics grow. While `isEnabled` is false, nothing is requested. */
export function useThroughput(isEnabled = true): Throughput {
  const options = { queryKey: ["throughput"], queryFn: fetchThroughput, refetchInterval: REFRESH_MS };
  return useQuery({ ...options, enabled: isEnabled }).data ?? NOT_MEASURED;
}

/** Shows the current rate, and the topics that are receiving the most records. */
export function CurrentRates({ throughput: { points, topics } }: { throughput: Throughput }) {
  const total = points.at(-1)?.[1];
  const busiest = topics
    .filter(({ rate }) => rate > 0)
    .sort((a, b) => b.rate - a.rate)
    .slice(0, MAX_BUSIEST);
  return (
    <>
      <p className="small muted">
        {total === undefined ? "Measuring …" : `Currently ${counted(Math.round(total), "record")} per second.`}
      </p>
      {busiest.length === 0 ? null : (
        <ul className="busiest" aria-label="Busiest topics">
          {busiest.map(({ name, rate }) => (
            <li key={name}>
              <Link to="/topics" search={{ topic: name }}>
                {name}
              </Link>
              <span>{formatRate(rate)} / s</span>
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
