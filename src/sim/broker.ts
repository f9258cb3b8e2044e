import { EventFeed } from "../core/base/events.ts";
import type { SmallSizes } from "../core/ports/index.ts";
import { BrokerProgram } from "./broker-program.ts";
import { ClusterChecker } from "./checkers/cluster-checker.ts";
import { nodePropertiesOf } from "./configs/node-properties.ts";
import { observerFor } from "./observer.ts";
import type { Recorder } from "./recorder.ts";
import type { Scenario } from "./scenario.ts";
import { paceProperties } from "./scenario-compaction.ts";
import { TieredRun } from "./tiers/tiered-run.ts";
import { Workload } from "./workload/workload.ts";
import type { WorldParts } from "./world.ts";

/** Returns the `WorldParts` that run the production broker on simulated ports. */
export function productionParts(recorder?: Recorder): WorldParts {
  return {
    recorder,
    program: (world) => {
      const tiered = world.scenario.tiers && new TieredRun(world, world.scenario.tiers);
      return new BrokerProgram(world, {
        properties: { ...nodePropertiesOf(world.scenario), ...tiered?.properties },
        propertiesOf: ({ id }) => paceProperties(world.scenario, id),
        growth: world.scenario.growth,
        tieredStorage: tiered?.store.port,
        observer: observerFor(world),
        smallSizes: smallSizesOf(world.scenario),
        worker: {
          ...world.scenario.worker,
          onJob: (isLost) => world.count(isLost ? "worker job lost" : "worker job done"),
        },
        feedOf: (node) => {
          const feed = new EventFeed();
          const { simulation } = world;
          // Brokers build their events only for a subscriber, such as the console.
          if (recorder !== undefined || world.scenario.hasAdminTools)
            feed.subscribe({ onEvent: (event) => recorder?.onEvent(simulation.nowUs, node, event) });
          return feed;
        },
        withErrors: world.scenario.faults.some(({ kind }) => kind === "throw")
          ? (ports) => world.faults.errors.wrap(ports)
          : undefined,
        onCreated: (node, broker) => world.checker.attach(node, broker),
      });
    },
    checker: (world) => new ClusterChecker(world),
    workload: (world, earlier) => new Workload(world, earlier),
  };
}

/**
 * With large segments, brokers keep only a small part of each log in memory. They then reuse that
 * memory often, which exposes code that reads memory after its release.
 */
function smallSizesOf({ segmentBytes, loadStepMs }: Scenario): SmallSizes {
  return { segmentBytes, tailBytes: segmentBytes >= 1 << 20 ? 2048 : undefined, loadStepMs };
}
