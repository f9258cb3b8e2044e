import { EventFeed } from "../../../core/base/events.ts";
import type { HoldfastNode } from "../../../core/server/node.ts";
import { BrokerProgram } from "../../../sim/broker-program.ts";
import { SimCluster } from "../../../sim/cluster.ts";
import type { SimNode } from "../../../sim/sim-node.ts";
import { type ElectionFrame, type ElectionKind, FETCH_TIMEOUT_MS, type VoterView } from "../../flow/election.ts";

/** Messages take longer than the time between two looks, so that each has a frame of its own. */
const NETWORK = { latencyMinUs: 4_000, latencySpreadUs: 2_000, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 };
const DISK = { readUs: 40, writeUs: 40, syncUs: 500 };
const WARM_UP_US = 3_000_000;
/** Longest time between two frames, in ms. */
const FRAME_MS = 1_000;
const LIMIT_MS = 20_000;

/** Breaks a quorum of three simulated nodes, and returns every change of their Raft states. */
export function recordElection(kind: ElectionKind, seed: number): ElectionFrame[] {
  return new ElectionCluster(seed).record(kind);
}

class ElectionCluster extends SimCluster {
  readonly program: BrokerProgram;
  private readonly programs = new Map<SimNode, HoldfastNode>();
  private frames: ElectionFrame[] = [];
  private cutOff: SimNode | null = null;
  private ms = 0;

  constructor(seed: number) {
    super({ seed, nodeCount: 3, clientCount: 0, network: { ...NETWORK }, disk: DISK, hasExactClocks: true }, false);
    this.program = new BrokerProgram(this, {
      properties: { "controller.quorum.fetch.timeout.ms": String(FETCH_TIMEOUT_MS), "holdfast.undo.window.ms": "0" },
      feedOf: () => new EventFeed(),
      onCreated: (node, program) => this.programs.set(node, program),
    });
  }

  record(kind: ElectionKind): ElectionFrame[] {
    this.startAll();
    this.simulation.runUntil(WARM_UP_US);
    const voters = this.runUntil(haveAgreed);
    this.ms = 0;
    this.frames = [{ ms: 0, voters }];
    const leader = this.nodes[Number(voters[0].leader) - 1];
    if (kind === "isolation") this.setCutOff(leader, true);
    else this.stopNode(leader, "power loss", true);
    if (kind === "minority") {
      this.stopNode(this.nodes[leader.id % 3], "power loss", true);
      this.runUntil((now) => !isAsking(now) && this.frames.some((each) => isAsking(each.voters)));
    } else this.runUntil((now) => haveAgreed(now.filter(({ id }) => id !== leader.id)));
    if (kind === "isolation") {
      this.setCutOff(leader, false);
      this.runUntil(haveAgreed);
    }
    return this.frames;
  }

  private runUntil(isDone: (voters: readonly VoterView[]) => boolean): VoterView[] {
    for (; this.ms < LIMIT_MS; this.ms++) {
      const voters = this.nodes.map((node) => this.viewOf(node));
      const last = this.frames.at(-1);
      if (last === undefined || statesOf(voters) !== statesOf(last.voters) || this.ms - last.ms >= FRAME_MS)
        this.frames.push({ ms: this.ms, voters });
      if (isDone(voters)) return voters;
      this.simulation.runUntil(this.simulation.nowUs + 1000);
    }
    throw new Error(`The election has not ended within ${LIMIT_MS} ms.`);
  }

  private viewOf(node: SimNode): VoterView {
    const raft = this.programs.get(node)?.parts?.raft;
    if (raft === undefined) throw new Error(`Node ${node.id} has not started.`);
    const { state, deadlineMs } = raft.quorum;
    const hasTimer = node.running && state.name !== "leader" && Number.isFinite(deadlineMs);
    const round = node.running && state.name === "prospective" ? state.election : null;
    return {
      id: node.id,
      role: node.running ? state.name : "down",
      isCutOff: node === this.cutOff,
      epoch: state.epoch,
      leader: state.leaderId,
      vote: state.voted?.id ?? null,
      refusedBy:
        round?.voters.ids.filter((id) => ![...round.pendingVoters(), ...round.grantingIds()].includes(id)) ?? [],
      timerMs: hasTimer ? Math.max(0, Math.round(deadlineMs - raft.clock.nowMs())) : null,
    };
  }

  private setCutOff(node: SimNode, isCutOff: boolean): void {
    this.cutOff = isCutOff ? node : null;
    for (const { machine } of this.nodes.filter((each) => each !== node)) {
      this.network[isCutOff ? "cut" : "restore"](node.machine, machine);
      this.network[isCutOff ? "cut" : "restore"](machine, node.machine);
    }
  }
}

function haveAgreed(voters: readonly VoterView[]): boolean {
  const elected = voters.find(({ role }) => role === "leader");
  return voters.every((each) => each === elected || (each.role === "follower" && each.epoch === elected?.epoch));
}

function isAsking(voters: readonly VoterView[]): boolean {
  return voters.some(({ role }) => role === "prospective");
}

function statesOf(voters: readonly VoterView[]): string {
  return voters.map(({ role, isCutOff, epoch, vote, refusedBy }) => [role, isCutOff, epoch, vote, refusedBy]).join();
}
