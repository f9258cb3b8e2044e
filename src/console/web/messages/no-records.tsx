import { isEverything, type Loaded, loadedName } from "../../read-summary";
import { Empty } from "../ui/parts";
import type { Scan } from "./scan";

interface NoRecordsProps {
  /** State of the search; null if the list shows loaded records. */
  readonly scan: Scan | null;
  /** Loaded records; null if loading has failed. */
  readonly loaded: Loaded | "live" | null;
  /** Chosen partition; null if the choice covers all of the topic's partitions. */
  readonly partition: string | null;
  /** Whether the user has chosen an offset or time to start at. */
  readonly hasStart: boolean;
  readonly hasEnd: boolean;
  onSearchTopic(): void;
}

/** Explains an empty list. It claims that a record does not exist only if all records were checked. */
export function NoRecords({ scan, loaded, partition, hasStart, hasEnd, onSearchTopic }: NoRecordsProps) {
  const offer = (title: string) => (
    <Empty title={title}>
      <button type="button" className="primary" onClick={onSearchTopic}>
        Search the whole topic
      </button>
    </Empty>
  );
  const notFound = (isLimited: boolean) => {
    if (hasEnd) return offer("No match in this time range");
    if (isLimited) return offer("No match from this position on");
    if (partition !== null) return offer(`No match in partition ${partition}`);
    return (
      <Empty title="No matching records">
        <p>The whole topic was searched.</p>
      </Empty>
    );
  };
  if (scan !== null) {
    if (scan.isRunning) return null;
    if (scan.undecided?.length) return <Empty title="No certain match" />;
    const isComplete = scan.done >= scan.total && scan.problems.length === 0 && scan.error === null;
    return isComplete ? notFound(hasStart) : offer("No match in the part that was searched");
  }
  if (loaded === null) return null;
  if (loaded === "live") return <Empty title="Waiting for records" />;
  if (loaded.records > 0) return isEverything(loaded) ? notFound(false) : offer(`Not among ${loadedName(loaded)}`);
  if (!isEverything(loaded)) return <Empty title="No records here" />;
  return <Empty title={partition === null ? "The topic is empty" : `Partition ${partition} is empty`} />;
}
