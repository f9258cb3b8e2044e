import { SeededRandom } from "../core/base/random.ts";
import { BROKER_PORT, type BrokerProgram, CONTROLLER_PORT, REPLICATION_PORT } from "./broker-program.ts";
import { DamageInjector } from "./damage-faults.ts";
import { planCopy } from "./disk/interrupted-copy.ts";
import { ErrorInjector } from "./injected-errors.ts";
import type { SimProcess } from "./kernel/process.ts";
import { START_WALL_MS } from "./kernel/simulation.ts";
import { MovedAddresses } from "./network/moved-addresses.ts";
import { cutLinks, keepRequests, narrowPaths, raiseFirewall } from "./network/network-faults.ts";
import { mayDie, mayMoveClocks } from "./promise/fault-model.ts";
import { DAMAGING, type Fault } from "./scenario.ts";
import { grayFaultOf } from "./scenario-gray-disks.ts";
import { describeFault } from "./scenario-text.ts";
import type { SimNode } from "./sim-node.ts";
import type { AgingLimits } from "./workload/aging.ts";
import type { World } from "./world.ts";

// These times arrange faults, or say how soon the healing is complete. Those that reality varies are in `Limits`.

/** Time limit for a shutdown that is in progress when all faults are healed, in ms. */
const HEALED_SHUTDOWN_MS = 3000;
/** Time after healing within which a damaged directory fails, in ms. */
const LATE_FAILURE_MS = 6000;
/** Longest time for which a disk's operations outlast the healing, in ms. */
const DISK_HANG_MS = 6000;
/** Maximum time that one follower stays paused while the other is elected leader, in ms. */
const SUCCESSION_MS = 6000;
/** Times after healing by which the survivors have had their chance to elect, in ms. */
export const ELECTED_MS: readonly number[] = [3000, 6000, 9000, 12_000];
/** A controller that is elected late fences a dead node only a whole session later, and only then does a wait begin. */
const FENCED_MS: readonly number[] = [...ELECTED_MS, 15_000, 18_000];
/** Time in which the others commit records without a stopped replica, or finish their own shutdown, in ms. */
const STALE_MS = 1000;
const POLL_INTERVAL_MS = 20;
/** Minimum time that a machine stays without power, in ms. */
const POWER_OFF_MS = 200;
/** A start takes about this many syncs until its journal is replayed and removed. */
const REPLAY_SYNCS = 20;
/** Time limit for the work that becomes due when time is skipped, in ms. */
const DUE_WORK_TIMEOUT_MS = 15_000;

/** Properties with which one node would delete records that the others keep. */
const WRONG_CONFIGS: readonly Record<string, string>[] = [{ "log.retention.ms": "1" }, { "log.retention.bytes": "1" }];
/** Errors of one node's clock. Four minutes are too little for the controller to distrust it. */
const WRONG_CLOCKS_MS = [4, 4, -4, -30, 8 * 24 * 60].map((minutes) => minutes * 60_000);
/** A broker that is an hour behind rejects the producers' timestamps until it has learned the others' time. */
const MAX_CLOCK_LAG_MS = 50 * 60_000;

/** A lost volume keeps the boot id but not the unsynced data, and a reboot does the opposite. */
const OUTAGES = ["lost power", "lost its volume", "lost power", "lost its volume", "rebooted"] as const;

function outageOf({ b }: Fault): (typeof OUTAGES)[number] {
  return OUTAGES[b % OUTAGES.length];
}

/** Injects a scenario's faults, skipping those that Holdfast is not guaranteed to survive. */
export class FaultInjector {
  private readonly world: World;
  private readonly damage: DamageInjector;
  private readonly addresses: MovedAddresses;
  readonly errors: ErrorInjector;
  applied = 0;
  skipped = 0;
  private isHealed = false;
  /** Nodes that are shutting down, with their processes. */
  private readonly stopping = new Map<SimNode, SimProcess>();

  constructor(world: World) {
    this.world = world;
    this.damage = new DamageInjector(world);
    this.addresses = new MovedAddresses(world, (node) => (world.program as BrokerProgram).nodeConfig(node));
    this.errors = new ErrorInjector(world);
  }

  schedule(fault: Fault, index: number): void {
    this.damage.prepare(fault);
    if (fault.kind.includes("power-loss") && outageOf(fault) === "lost its volume") this.scheduleWriteBack(fault);
    this.world.later(fault.atMs * 1000, () => this.apply(fault, index));
  }

  /** Lets files that are never synced survive the fault in a version that is a few seconds old. */
  private scheduleWriteBack({ atMs, a }: Fault): void {
    this.world.later(Math.max(0, atMs - 3 * a) * 1000, () => {
      for (const { disk } of this.world.nodes) disk.writeBack(() => disk.random.chance(0.8));
    });
  }

  apply(fault: Fault, index: number): void {
    // Each fault has its own random source, so that removing one fault does not change the others.
    const random = new SeededRandom(this.world.scenario.seed * 1000 + index);
    const node = this.resolveTarget(fault);
    const isInjected = node !== null && this.injectFault(fault, node, random);
    if (isInjected) this.applied++;
    else this.skipped++;
    const target = node === null ? "no node" : `node ${node.id}`;
    this.world.note(
      isInjected ? `FAULT ${describeFault(fault)} → ${target}` : `fault skipped: ${describeFault(fault)} → ${target}`,
    );
    this.world.count(isInjected ? `fault: ${fault.kind}` : "faults skipped");
  }

  /** Restores all links, disks and nodes. */
  heal(): void {
    this.isHealed = true;
    const { world } = this;
    world.network.restoreAll();
    if (world.nodes.some(({ isDead }) => isDead))
      for (const ms of FENCED_MS) world.later(ms * 1000, () => this.endAllowedWait());
    for (const node of world.nodes) {
      node.disk.behaviour.failOneOf = 0;
      node.disk.behaviour.frozenUntilUs = 0;
      node.disk.behaviour.capacityBytes = Number.MAX_SAFE_INTEGER;
      node.disk.behaviour.writeUs = world.scenario.disk.writeUs;
      node.disk.behaviour.syncUs = world.scenario.disk.syncUs;
      node.disk.behaviour.readUs = world.scenario.disk.readUs;
      if (node.process !== null) world.simulation.unstall(node.process);
      if (!node.running) world.startNode(node);
      else if (!this.restartIfOffline(node)) this.killIfStuck(node, HEALED_SHUTDOWN_MS);
      // A directory that has just been damaged fails only when it is next used.
      if (node.damaged) world.later(LATE_FAILURE_MS * 1000, () => this.restartIfOffline(node));
    }
  }

  /**
   * Brings the dead nodes back if a partition is in a wait for them that reliability.md allows: the survivors cannot
   * show that they have all its records. A batch reports how often that happens.
   */
  private endAllowedWait(): void {
    const { world } = this;
    const isAlive = (id: number): boolean => !world.nodes[id - 1].isDead;
    const partitions = [...(world.checker.committed?.topics.byId.values() ?? [])].flatMap((topic) => topic.partitions);
    const waits = partitions.some(({ leader, replicas, isr, elr, lastKnownElr }) => {
      const holders = [...new Set([...isr, ...elr, ...lastKnownElr])];
      const dead = replicas.filter((id) => !isAlive(id));
      if (leader >= 0 || dead.length === 0) return false;
      if (!holders.every(isAlive)) return holders.filter(isAlive).length < 2 || !elr.some(isAlive);
      return elr.length === 0 && (holders.length < 2 || dead.length > 1);
    });
    if (!waits) return;
    world.count("excused: a partition waited for a dead node");
    for (const node of world.nodes) {
      node.isDead = false;
      world.startNode(node);
    }
  }

  /** Restarts a node that has a failed directory, as an operator would. */
  private restartIfOffline(node: SimNode): boolean {
    const isOffline = node.program?.hasOfflineDirectory?.() === true;
    return isOffline && this.crash(node, 0, "restarted to use its failed directory again");
  }

  private resolveTarget(fault: Fault): SimNode | null {
    const { world } = this;
    switch (fault.target) {
      case "controller":
        return world.controllerNode() ?? world.nodes[fault.node];
      case "leader":
        return world.leaderNode(fault.a) ?? world.nodes[fault.node];
      case "follower":
        return world.followerNode(fault.a) ?? world.nodes[fault.node];
      default:
        return world.nodes[fault.node];
    }
  }

  private injectFault(fault: Fault, node: SimNode, random: SeededRandom): boolean {
    const { world } = this;
    // Even with `fsync`, a power loss takes records that the checkers of a restored cluster would expect.
    if (world.isRestorePending && DAMAGING.has(fault.kind)) return false;
    switch (fault.kind) {
      case "crash":
        return this.crash(node, fault.durationMs, "crashed");
      case "crash-all": {
        let any = false;
        for (const each of world.nodes) any = this.crash(each, random.below(fault.durationMs + 1), "crashed") || any;
        return any;
      }
      case "power-loss":
        return this.losePower(fault, node, fault.durationMs);
      case "power-loss-all": {
        if (!world.isDurable) return false;
        for (const each of world.nodes) this.losePower(fault, each, random.below(fault.durationMs + 1));
        return true;
      }
      case "power-loss-in-replay":
      case "damage-after-power-loss":
        return this.losePowerAroundReplay(fault, node, random);
      case "pause":
        return this.pause(node, fault.durationMs);
      case "pause-all":
        // The nodes resume up to a second apart, so some are replaced and others only have to wait.
        return world.nodes.map((each) => this.pause(each, fault.durationMs + random.below(fault.a + 1))).includes(true);
      case "isolate":
      case "isolate-from-peers":
      case "cut-one-way":
      case "cut-pair":
        return this.endAfter(fault, cutLinks(world, fault.kind, node.machine, random));
      case "firewall": {
        const ports = [CONTROLLER_PORT, world.scenario.hasTls ? REPLICATION_PORT : BROKER_PORT];
        return this.endAfter(fault, raiseFirewall(world, node.machine, ports, random));
      }
      case "narrow-path":
        return this.endAfter(fault, narrowPaths(world, node.machine, random));
      case "late-requests":
        return this.endAfter(fault, keepRequests(world, node.machine, random));
      case "throw":
        return this.errors.arm(node, fault, random);
      case "moved-address": {
        const restart = (moved: SimNode): boolean => this.crash(moved, random.below(fault.durationMs), "moved");
        return this.endAfter(fault, this.addresses.inject(node, random, restart));
      }
      case "strand":
        return this.strand(fault, random);
      case "reset-connections": {
        let count = 0;
        for (const other of world.machines) {
          if (other !== node.machine) count += world.network.reset(node.machine, other, 1 + (fault.b % 3));
        }
        return count > 0;
      }
      case "slow-disk": {
        const factor = 5 + (fault.a % 40);
        this.degradeDisk(node, fault.durationMs, () => {
          node.disk.behaviour.writeUs = world.scenario.disk.writeUs * factor;
          node.disk.behaviour.syncUs = world.scenario.disk.syncUs * factor;
          node.disk.behaviour.slowUntilUs = (world.scenario.chaosToMs + DISK_HANG_MS) * 1000;
        });
        return true;
      }
      case "freeze-disk":
        node.disk.behaviour.frozenUntilUs = Math.min(
          world.simulation.nowUs + Math.min(fault.durationMs, world.limits.diskHangMs) * 1000,
          (world.scenario.chaosToMs + DISK_HANG_MS) * 1000,
        );
        return true;
      case "gray-disk":
        node.disk.behaviour.gray = grayFaultOf(fault, world.simulation.nowUs);
        return true;
      case "full-disk":
        this.degradeDisk(node, fault.durationMs, () => {
          node.disk.recount();
          node.disk.behaviour.capacityBytes = node.disk.usedBytes + fault.b * 10;
        });
        return true;
      case "disk-errors":
        if (!this.damage.isAllowed(node)) return false;
        this.damage.mark(node);
        this.degradeDisk(node, Math.min(fault.durationMs, world.limits.diskErrorsMs), () => {
          node.disk.behaviour.failOneOf = 3 + (fault.a % 30);
          node.disk.behaviour.failOnlySyncs = fault.b % 2 === 0;
        });
        return true;
      case "wipe":
      case "empty-disk":
        return this.wipe(node, fault.durationMs, fault.kind === "empty-disk");
      case "old-copy":
      case "first-copy":
        return this.whileStopped(fault, node, random, () => this.damage.restoreCopy(fault, node));
      case "interrupted-copy":
        return this.interruptCopy(fault, random);
      case "old-disk-returns":
        return this.replaceDiskForAWhile(fault, node, random);
      case "death":
        return this.killForEver(fault, node);
      case "rot":
        return node.running && this.damage.rot(node, random) && this.crash(node, fault.durationMs, "crashed");
      case "damage-running":
        return this.damage.damageFiles(fault, node, random);
      case "damage-stopped":
        return this.whileStopped(fault, node, random, () => this.damage.damageFiles(fault, node, random));
      case "damage-in-outage":
        return this.outage(fault, random, () => this.damage.damageFiles(fault, node, random));
      case "outage":
        return this.outage(fault, random, () => {});
      case "clock-jump":
        node.machine.wallOffsetMs += (fault.b % 2 === 0 ? 1 : -1) * fault.a * 60;
        return true;
      case "shutdown":
        return this.shutdown(node, fault.durationMs);
      case "rolling-restart": {
        const gapUs = 4_000_000;
        world.nodes.forEach((each, i) => {
          world.later(i * gapUs, () => {
            if (!this.isHealed) this.shutdown(each, 500);
          });
        });
        return true;
      }
      case "succession":
        return this.failTwoLeaders(fault, node, random);
      case "skip-time":
        return mayMoveClocks(world, fault.kind) && this.skipTime(fault.a * 60_000);
      case "set-retention":
        return this.setRetention((["short", "small", "unlimited"] as const)[fault.a % 3]);
      case "full-disk-start":
      case "damage-on-full-disk":
        return this.startOnFullDisk(fault, node, random);
      case "wrong-config":
        this.stopThen(node, random.chance(0.5), () => {
          node.ownProperties = WRONG_CONFIGS[fault.a % WRONG_CONFIGS.length];
          this.restartAfter(node, Math.min(fault.durationMs, 1000));
        });
        return true;
      case "wrong-clock":
        if (!mayMoveClocks(world, fault.kind)) return false;
        return this.setWrongClock(node, WRONG_CLOCKS_MS[fault.a % WRONG_CLOCKS_MS.length], fault.durationMs * 2);
      case "elect-preferred":
        return world.workload.electPreferred();
      case "delete-records":
        return world.workload.deleteRecords(fault.a, fault.b);
      case "create-topic":
        return world.workload.createExtraTopic(fault.a);
    }
  }

  private setRetention(limits: AgingLimits): boolean {
    const { aging } = this.world.workload;
    if (aging !== null) aging.wanted = limits;
    return aging !== null;
  }

  /** Stops a node, and lets it start on a full disk. Meanwhile, the retention is usually raised. */
  private startOnFullDisk(fault: Fault, node: SimNode, random: SeededRandom): boolean {
    if (!this.damage.isAllowed(node)) return false;
    this.damage.mark(node);
    this.stopThen(node, random.chance(0.5), () => {
      const downMs = fault.durationMs;
      if (fault.kind === "damage-on-full-disk") this.damage.damageFiles(fault, node, random);
      this.degradeDisk(node, downMs + 3000, () => {
        node.disk.recount();
        node.disk.behaviour.capacityBytes = node.disk.usedBytes + fault.b;
      });
      if (fault.a % 4 > 0 && this.setRetention("unlimited"))
        this.world.later((downMs + 4000) * 1000, () => this.setRetention("short"));
      this.restartAfter(node, downMs);
    });
    return true;
  }

  private setWrongClock({ machine }: SimNode, errorMs: number, durationMs: number): boolean {
    const { scenario, simulation } = this.world;
    if (machine.wallOffsetMs + errorMs < -MAX_CLOCK_LAG_MS) return false;
    machine.wallOffsetMs += errorMs;
    this.world.later(Math.min(durationMs * 1000, scenario.chaosToMs * 1000 - simulation.nowUs), () => {
      machine.wallOffsetMs -= errorMs;
    });
    return true;
  }

  crash(node: SimNode, downMs: number, reason: string): boolean {
    if (!node.running) return false;
    this.world.stopNode(node, reason, false);
    this.restartAfter(node, downMs);
    return true;
  }

  private losePower(fault: Fault, node: SimNode, downMs: number): boolean {
    if (!node.machine.powered) return false;
    if (!this.world.isDurable) {
      if (!this.damage.isAllowed(node)) return false;
      this.damage.mark(node);
    }
    const outage = outageOf(fault);
    if (outage === "rebooted") node.disk.writeBack();
    this.world.stopNode(node, outage, true, outage !== "lost its volume");
    this.world.count(`node ${outage}`);
    this.restartAfter(node, downMs + POWER_OFF_MS);
    return true;
  }

  /** One node or all lose power. Then the victim's journal is damaged, or power fails again during the start. */
  private losePowerAroundReplay(fault: Fault, victim: SimNode, random: SeededRandom): boolean {
    const { world } = this;
    if (!world.isDurable) return false;
    for (const node of fault.a % 3 === 0 ? [victim] : world.nodes) {
      const downMs = random.below(fault.durationMs + 1);
      if (!this.losePower(fault, node, downMs) || fault.kind !== "power-loss-in-replay") continue;
      world.later((downMs + POWER_OFF_MS) * 1000 + random.below(REPLAY_SYNCS * world.scenario.disk.syncUs), () => {
        if (!this.isHealed) this.losePower(fault, node, 0);
      });
    }
    return fault.kind === "power-loss-in-replay" || (!victim.running && this.damage.damageFiles(fault, victim, random));
  }

  private restartAfter(node: SimNode, downMs: number): void {
    const ticket = ++node.restartTicket;
    this.world.later(this.isHealed ? 0 : downMs * 1000, () => {
      if (node.restartTicket === ticket && !node.running) this.world.startNode(node);
    });
  }

  private pause(node: SimNode, durationMs: number): boolean {
    const process = node.process;
    if (process === null || process.stalled) return false;
    this.world.simulation.stall(process);
    this.world.later(durationMs * 1000, () => this.world.simulation.unstall(process));
    return true;
  }

  /**
   * Makes two leaders fail in a row. First, one follower is paused until it lags behind the other
   * follower. Then the other follower is paused and the leader crashes, so the lagging follower
   * becomes leader. The new leader crashes before the other follower has fetched from it, so that
   * follower is elected next.
   */
  private failTwoLeaders(fault: Fault, leader: SimNode, random: SeededRandom): boolean {
    const { world } = this;
    const [behind, ahead] = random.shuffle(world.nodes.filter((each) => each !== leader));
    const process = ahead.process;
    if (!leader.running || process === null || process.stalled || !this.pause(behind, 100 + (fault.b % 400)))
      return false;
    world.later((100 + (fault.b % 400)) * 1000, () => {
      if (this.isHealed || ahead.process !== process || !this.pause(ahead, SUCCESSION_MS)) return;
      this.crash(leader, fault.durationMs, "crashed");
      const deadlineUs = world.simulation.nowUs + SUCCESSION_MS * 1000;
      const crashOnceElected = (): void => {
        if (this.isHealed || world.simulation.nowUs >= deadlineUs) return;
        if (world.leaderNode(fault.a) !== behind) {
          world.later(POLL_INTERVAL_MS * 1000, crashOnceElected);
          return;
        }
        world.count("new leader crashed early");
        world.later((fault.b % 300) * 1000, () => {
          if (!this.isHealed) this.crash(behind, fault.durationMs, "crashed");
          world.simulation.unstall(process);
        });
      };
      crashOnceElected();
    });
    return true;
  }

  /**
   * Skips time on the clocks of all brokers, as `cluster.advance` does, and lets the brokers do the
   * work that became due.
   */
  private skipTime(ms: number): boolean {
    const { world } = this;
    const { simulation, skipped } = world;
    skipped.skips = [...skipped.skips, { atMs: START_WALL_MS + simulation.nowUs / 1000, ms }];
    const deadlineUs = simulation.nowUs + DUE_WORK_TIMEOUT_MS * 1000;
    const check = (): void => {
      let isDone = true;
      for (const { process, program } of world.nodes) {
        if (process === null || process.stalled) continue;
        simulation.runAs(process, () => {
          if ((program?.runDueChecks?.() ?? null) !== null) isDone = false;
        });
      }
      if (isDone) world.count("due work done after a skip");
      else if (simulation.nowUs < deadlineUs) world.later(POLL_INTERVAL_MS * 1000, check);
    };
    check();
    return true;
  }

  private shutdown(node: SimNode, downMs: number): boolean {
    if (node.program === null || node.process === null || node.process.stalled) return false;
    const program = node.program;
    const ticket = ++node.restartTicket;
    this.stopping.set(node, node.process);
    this.world.simulation.runAs(node.process, () => program.shutdown());
    this.world.onceStopped(node, () => {
      // Another fault may have planned a restart, which did nothing while the node still ran.
      if (node.restartTicket === ticket || this.isHealed) this.restartAfter(node, downMs);
    });
    this.killIfStuck(node, this.world.limits.shutdownMs);
    return true;
  }

  /** Kills a node that takes too long to shut down, as an operator would. */
  private killIfStuck(node: SimNode, afterMs: number): void {
    const process = this.stopping.get(node);
    this.world.later(afterMs * 1000, () => {
      if (process !== undefined && node.process === process) this.crash(node, 0, "did not shut down in time");
    });
  }

  private endAfter({ durationMs }: Fault, end: () => void): true {
    this.world.later(durationMs * 1000, () => {
      if (!this.isHealed) end();
    });
    return true;
  }

  /** Stops one replica of a partition, and later the others. The stale one returns first, and must not lead. */
  private strand({ durationMs, a }: Fault, random: SeededRandom): boolean {
    const { world } = this;
    const topic = world.checker.committed?.topics.byName.get(random.pick(world.scenario.topics).name);
    if (topic === undefined) return false;
    const [stale, ...others] = random.shuffle(random.pick(topic.partitions).replicas.map((id) => world.nodes[id - 1]));
    const stopOthers = (): void => {
      if (this.isHealed) return;
      this.restartAfter(stale, STALE_MS);
      for (const node of others) {
        const downMs = STALE_MS + (random.chance(0.3) ? 0 : durationMs) + random.below(durationMs);
        this.stopThen(node, random.chance(0.5), () => this.restartAfter(node, downMs));
      }
    };
    this.stopThen(stale, random.chance(0.5), () => world.later((STALE_MS + a) * 1000, stopOthers));
    return true;
  }

  private degradeDisk(node: SimNode, durationMs: number, change: () => void): void {
    const { world } = this;
    change();
    world.later(durationMs * 1000, () => {
      node.disk.behaviour.failOneOf = 0;
      node.disk.behaviour.capacityBytes = Number.MAX_SAFE_INTEGER;
      node.disk.behaviour.writeUs = world.scenario.disk.writeUs;
      node.disk.behaviour.syncUs = world.scenario.disk.syncUs;
    });
  }

  private whileStopped({ durationMs }: Fault, node: SimNode, random: SeededRandom, damage: () => void): boolean {
    if (!this.damage.isAllowed(node)) return false;
    this.stopThen(node, random.chance(0.5), () => {
      damage();
      this.restartAfter(node, durationMs);
    });
    return true;
  }

  private replaceDiskForAWhile({ a, durationMs }: Fault, node: SimNode, random: SeededRandom): boolean {
    if (!this.damage.isAllowed(node)) return false;
    this.stopThen(node, random.chance(0.5), () => {
      this.restartAfter(node, POWER_OFF_MS);
      if (!this.damage.isAllowed(node)) return;
      const putBack = this.damage.replaceDisk(node, a % 2 === 0, random);
      this.world.later(durationMs * 1000, () => {
        if (this.isHealed) return;
        this.stopThen(node, random.chance(0.5), () => {
          putBack();
          this.restartAfter(node, POWER_OFF_MS);
        });
      });
    });
    return true;
  }

  /** If a node is damaged, that one dies instead of the target, because together they could be a majority. */
  private killForEver({ a }: Fault, target: SimNode): boolean {
    const node = this.world.nodes.find(({ damaged, isDead }) => damaged && !isDead) ?? target;
    if (node.isDead || !mayDie(this.world, node)) return false;
    node.isDead = true;
    this.world.stopNode(node, "is dead for ever", a % 2 === 0);
    return true;
  }

  private wipe(node: SimNode, downMs: number, joins = false): boolean {
    const { world } = this;
    if (!this.damage.isAllowed(node)) return false;
    this.damage.mark(node);
    world.wipeNode(node, "lost its directory", joins);
    this.restartAfter(node, downMs);
    return true;
  }

  /** Wipes a follower of a compacted partition, and stops the leader when a random part of the log is copied. */
  private interruptCopy({ durationMs }: Fault, random: SeededRandom): boolean {
    const copy = planCopy(this.world, random);
    if (copy === null || !this.wipe(copy.node, POWER_OFF_MS)) return false;
    const stopLeader = (): void => {
      if (this.isHealed) return;
      const leader = copy.leaderAtSeam();
      if (leader === null) this.world.later(1000, stopLeader);
      else this.crash(leader, durationMs, "crashed during a copy");
    };
    stopLeader();
    return true;
  }

  /**
   * Stops all nodes in a random order, calls `whileDown`, and starts them in another random order.
   * The gaps are long enough for the remaining nodes to commit records and metadata.
   */
  private outage({ durationMs }: Fault, random: SeededRandom, whileDown: () => void): boolean {
    const { world } = this;
    const areClean = random.chance(0.5);
    const gapMs = (): number => (random.chance(0.3) ? 0 : random.below(durationMs + 1));
    const stopEach = ([node, ...others]: readonly SimNode[]): void => {
      if (this.isHealed) return;
      if (node !== undefined) {
        this.stopThen(node, areClean, () => world.later(gapMs() * 1000, () => stopEach(others)));
        return;
      }
      whileDown();
      let downMs = 0;
      for (const each of random.shuffle([...world.nodes])) {
        this.restartAfter(each, downMs);
        downMs += gapMs();
      }
    };
    stopEach(random.shuffle([...world.nodes]));
    return true;
  }

  /** Stops a node, cleanly if possible and asked for, and cancels any pending restart. */
  private stopThen(node: SimNode, isClean: boolean, then: () => void): void {
    const { world } = this;
    const { process, program } = node;
    const onStopped = (): void => {
      node.restartTicket++;
      if (this.isHealed) this.restartAfter(node, 0);
      else then();
    };
    if (process === null || program === null) {
      onStopped();
      return;
    }
    world.onceStopped(node, onStopped);
    if (isClean && !process.stalled) {
      this.stopping.set(node, process);
      world.simulation.runAs(process, () => program.shutdown());
      this.killIfStuck(node, world.limits.shutdownMs);
    } else world.stopNode(node, "crashed", false);
  }
}
