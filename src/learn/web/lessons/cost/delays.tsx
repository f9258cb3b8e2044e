import { useAction } from "../../../../console/web/ui/act";
import { command } from "../../../../console/web/ui/api";
import { ErrorNote } from "../../../../console/web/ui/parts";

/** Choices for the one-way network delay between two brokers, in µs. */
const NETWORKS = [
  { us: 80, name: "in one room" },
  { us: 5_000, name: "in the next city" },
  { us: 70_000, name: "on another continent" },
] as const;
const DISKS = [
  { us: 40, name: "fast" },
  { us: 10_000, name: "slow" },
] as const;

export interface Delay {
  readonly networkUs: number;
  readonly diskUs: number;
}

/** Initial delays of the simulated cluster. */
export const DEFAULT_DELAY: Delay = { networkUs: NETWORKS[0].us, diskUs: DISKS[0].us };

/** Lets the learner choose the delays of the simulated network and disks. */
export function Delays({ delay, onDelay }: { delay: Delay; onDelay(delay: Delay): void }) {
  const { networkUs, diskUs } = delay;
  const { error, act } = useAction();
  const set = (change: Partial<Delay>): void => {
    const next = { ...delay, ...change };
    onDelay(next);
    void act(() => command("/api/delays", next));
  };
  return (
    <fieldset className="delays">
      <legend>Time is simulated here. You choose the delays:</legend>
      <label>
        The brokers are{" "}
        <select value={networkUs} onChange={(event) => set({ networkUs: Number(event.target.value) })}>
          {NETWORKS.map(({ us, name }) => (
            <option key={us} value={us}>
              {name}: {us / 1000} ms
            </option>
          ))}
        </select>
      </label>
      <label>
        Their disks are{" "}
        <select value={diskUs} onChange={(event) => set({ diskUs: Number(event.target.value) })}>
          {DISKS.map(({ us, name }) => (
            <option key={us} value={us}>
              {name}: {us / 1000} ms
            </option>
          ))}
        </select>
      </label>
      <ErrorNote error={error} />
    </fieldset>
  );
}
