import { EventFeed } from "../core/base/events.js";
import type { SmallSizes } from "../core/ports/index.js";
import { BrokerProgram } from "./broker-program.js";
import { ClusterChecker } from "./checkers/cluster-checker.js";
import { nodePropertiesOf } from "./configs/node-properties.js";
import { observerFor } from "./observer.js";
import type { Recorder } from "./recorder.js";
import type { Scenario } from "./scenario.js";
import { paceProperties } from "./scenario-compaction.js";
import { TieredRun } from "./tiers/tiered-run.js";
import { Workload } from "./workload/workload.js";
import type { WorldParts } from "./world.js";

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
