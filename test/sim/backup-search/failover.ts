import { brokerIdsOf } from "../../../src/backup/restored-records.ts";
import { foundationOf } from "../../../src/backup/rounds/moment.ts";
import { momentText, roundName } from "../../../src/backup/rounds/round.ts";
import type { Promotion } from "../../../src/backup/standby/ending.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { judgeClusterIds, judgeMissingBrokers, neededBrokers } from "./claims.ts";
import type { NewCluster } from "./new-cluster.ts";
import type { Destination, Sites } from "./sites.ts";
import { Died, StandbyNode } from "./standby-node.ts";
import { enforce, orFailure, type Program } from "./world.ts";

const MAX_ATTEMPTS = 8;

/** An operator who promotes the standby site, and does what the commands advise. */
export class Failover {
  private readonly sites: Sites;
  private readonly operator: Program;
  private readonly destination: Destination;
  private readonly options: { force: boolean; allowIncomplete: boolean; at?: number };
  private readonly promoted = new Map<StandbyNode, Promotion>();

  constructor(sites: Sites, operator: Program) {
    this.sites = sites;
    this.operator = operator;
    [this.destination] = sites.destinations;
    const force = sites.world.cluster.running().length > 0 || sites.world.random.chance(0.3);
    this.options = { force, allowIncomplete: false };
  }

  /** Returns null if a lost object prevents the promotion, and a command has named it. */
  async run(): Promise<NewCluster | null> {
    const { sites, operator, options, promoted } = this;
    const { random } = sites.world;
    const { place, inspector } = this.destination;
    const owed = inspector.owed();
    if (owed.length > 0 && random.chance(0.25)) options.at = random.pick(owed.slice(-5)).takenAt;
    const followers = random.shuffle(sites.standbys.filter(({ hasFollowed }) => hasFollowed));
    // A place that is full may store no mark, and the operator must then pass the moment on.
    if (place.capacityBytes === Number.POSITIVE_INFINITY && random.chance(0.5))
      await Promise.all(followers.map((each) => this.promote(each)));
    else
      for (const each of followers)
        await this.promote(each).then(() => operator.runtime.pause(random.pick([0, 20_000, 20_000])));
    if (promoted.size === 0 || promoted.size < followers.length) return null;
    const [mark] = promoted.values();
    const { rounds } = await inspector.timeline();
    const moment = await orFailure(rounds.promoted(mark).then((round) => foundationOf(rounds, round)));
    if (moment instanceof Failure) return null;
    const { cluster, topics } = moment.image;
    const replicas = [...topics.byId.values()].flatMap(({ partitions }) => partitions.flatMap((each) => each.replicas));
    const missing = brokerIdsOf(moment.image).filter((id) => followers.every((each) => each.id !== id));
    enforce(
      "promote",
      judgeMissingBrokers(
        neededBrokers(cluster.brokers, replicas).filter((id) => missing.includes(id)),
        followers.flatMap(({ notes }) => notes.flat()),
      ),
    );
    if (missing.length > 0 && mark.isUnstored) return null;
    for (const id of missing) await this.promote(new StandbyNode(sites.world, place, id, false));
    if (promoted.size < followers.length + missing.length) return null;
    return {
      clusterId: mark.restoredClusterId,
      machines: [...promoted.keys()].sort((a, b) => a.id - b.id).map(({ files }) => files),
      judge: (contents) =>
        inspector.judge(
          "The promoted cluster",
          options,
          { ...mark, name: roundName(moment.round) },
          contents,
          moment.round.flaw,
          owed,
        ),
    };
  }

  private async promote(standby: StandbyNode): Promise<void> {
    const { sites, operator, options, promoted } = this;
    const { world } = sites;
    standby.follower.kill();
    if (world.random.chance(0.2)) standby.crashSoon();
    for (let attempt = 1; ; attempt++) {
      const given = { ...options };
      const words = [
        given.force && "--force",
        given.allowIncomplete && "--allow-incomplete",
        given.at !== undefined && `--at ${momentText(given.at)}`,
      ];
      world.tell(`The operator runs: ${[`promote ${standby.id}`, ...words].filter(Boolean).join(" ")}`);
      const result = await orFailure(standby.promote(given));
      if (result instanceof Failure) {
        operator.say(`${result.message} ${result.advice}`);
        if (attempt < MAX_ATTEMPTS && this.takesAdvice(result, given)) continue;
        const { place, inspector } = this.destination;
        // Once all rounds are lost, nothing may be left that knows their names.
        const hasRounds = [...place.contents.objects.keys()].some((name) => name.startsWith("rounds/"));
        if (hasRounds || place.lost.size === 0) inspector.requireName("promote", result);
        return;
      }
      promoted.set(standby, result);
      const ids = new Map([...promoted].map(([{ id }, { restoredClusterId }]) => [id, restoredClusterId]));
      enforce("promote", judgeClusterIds(ids));
      if (!result.isUnstored) return;
      for (const writer of sites.writers) writer.kill();
      options.at = result.takenAt;
      return;
    }
  }

  /** Returns whether another attempt makes sense. The operator has only the text to go by. */
  private takesAdvice(failure: Failure, given: Failover["options"]): boolean {
    const { options } = this;
    const { advice } = failure;
    // The last round of a lost site may still have been on its way.
    if (failure instanceof Died || advice.includes("--force promotes regardless")) return true;
    if (advice.includes("--allow-incomplete")) {
      options.allowIncomplete = true;
      return !given.allowIncomplete;
    }
    if (advice.startsWith("Leave out --at") && this.destination.place.lost.size > 0) {
      delete options.at;
      return true;
    }
    const earlier = /\d{4}-\d\d-\d\dT[\d:.]+Z/.exec(advice)?.[0];
    if (earlier === undefined || this.destination.place.lost.size === 0 || this.promoted.size > 0) return false;
    options.at = Math.min(Date.parse(earlier), options.at ?? Number.POSITIVE_INFINITY);
    return options.at !== given.at;
  }
}
