// The faults and the operator's actions that a seed draws from.
import { deleteTopicAndWait } from "../../../src/admin/topics/topics.ts";
import { Repository } from "../../../src/backup/repository.ts";
import { removeBackup } from "../../../src/backup/repository-writer.ts";
import { OBJECTS, PlaceFull, STAMP } from "../../../src/backup/store.ts";
import type { SeededRandom } from "../../../src/core/base/random.ts";
import { adoptCopy } from "../../../src/core/storage/directories/previous-run.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import type { Sites } from "./sites.ts";
import { factsOf } from "./told.ts";
import { enforce, orFailure, type Program, type Unit } from "./world.ts";

const UNNOTICED_STEP_MS = 90_000;
const CLOCK_ERRORS_MS = [30_000, 7_200_000, 3 * 86_400_000];

const KINDS = [
  "killWriter",
  "stopWriter",
  "startRival",
  "setClock",
  "killBroker",
  "killBroker",
  "addBroker",
  "loseObjects",
  "flipBit",
  "slowDown",
  "failRequests",
  "fillPlace",
  "deleteRecords",
  "createOrDeleteTopic",
  "copyOrRollBack",
  "rest",
] as const;

export type StepKind = (typeof KINDS)[number] | "killFollower";

/** Returns some kinds of steps. With few kinds in a seed, the same ones meet again and again. */
export function drawKinds(random: SeededRandom, hasStandby: boolean): StepKind[] {
  const all: StepKind[] = hasStandby ? [...KINDS, "killFollower"] : [...KINDS];
  return random.shuffle(all).slice(0, random.between(3, 8));
}

/** Runs the steps, and ends the faults that they leave behind when these are due. */
export class Steps {
  private readonly sites: Sites;
  private readonly operator: Program;
  private readonly repairs = new Set<() => void>();
  private rollBack: (() => void) | null = null;

  constructor(sites: Sites, operator: Program) {
    this.sites = sites;
    this.operator = operator;
  }

  /** Ends all faults now. */
  heal(): void {
    for (const repair of this.repairs) repair();
    this.repairs.clear();
  }

  /** Forgets the repairs, so that what is down stays down. */
  abandon(): void {
    this.repairs.clear();
  }

  private fault(text: string, seconds: readonly number[], repair: () => void): void {
    const { world } = this.sites;
    const duration = world.random.pick(seconds);
    world.tell(`${text} for ${duration} s.`);
    const own = (): void => repair();
    this.repairs.add(own);
    this.operator.runtime.later(duration * 1000, () => this.repairs.delete(own) && own());
  }

  private anyDestination(): Sites["destinations"][number] {
    return this.sites.world.random.pick(this.sites.destinations);
  }

  private kill(unit: Unit, seconds: readonly number[]): void {
    unit.kill();
    this.fault(`\`${unit.machine.name}\` is killed`, seconds, () => unit.start());
  }

  killWriter(): void {
    this.kill(this.anyDestination().writer, [1, 8, 80]);
  }

  async stopWriter(): Promise<void> {
    const { writer } = this.anyDestination();
    writer.stop();
    this.sites.world.tell(`\`${writer.machine.name}\` gets SIGTERM.`);
    await this.operator.waitFor(() => writer.program === null, 5000);
    this.kill(writer, [1, 8]);
  }

  startRival(): void {
    const { rival } = this.sites;
    rival.start();
    this.fault("A second writer uses the first place", [5, 20], () => rival.kill());
  }

  killFollower(): void {
    const { world, standbys } = this.sites;
    const standby = world.random.pick(standbys);
    if (world.random.chance(0.5)) standby.crashSoon();
    else this.kill(standby.follower, [1, 20, 80]);
  }

  setClock(): void {
    const { world, writers, standbys, plan, destinations } = this.sites;
    const { random } = world;
    const unit = random.chance(0.8)
      ? this.anyDestination().writer
      : random.pick([...writers, ...standbys.map(({ follower }) => follower)]);
    const errorMs = plan.clockErrorMs ?? random.pick(CLOCK_ERRORS_MS) * random.pick([1, -1]);
    unit.machine.wallOffsetMs = errorMs;
    // Another Kafka tells nobody its time, so a small step of the clock counts towards --keep-for.
    for (const { inspector } of plan.isForeign ? destinations : []) {
      inspector.hasTrueTimes = false;
      if (Math.abs(errorMs) < UNNOTICED_STEP_MS) inspector.keepMs -= Math.abs(errorMs);
    }
    const text = `The clock of \`${unit.machine.name}\` is ${Math.abs(errorMs) / 1000} s ${errorMs > 0 ? "ahead" : "behind"}`;
    this.fault(text, [3, 20, 200], () => (unit.machine.wallOffsetMs = 0));
    if (unit.program !== null && unit !== this.sites.rival && random.chance(0.5)) this.kill(unit, [1]);
  }

  killBroker(): void {
    const { world } = this.sites;
    if (world.cluster.running().length === 0) return;
    const id = world.random.pick(world.cluster.running());
    world.cluster.kill(id);
    this.fault(
      `Broker ${id} is killed`,
      [1, 15, 35],
      () => world.cluster.running().includes(id) || world.cluster.start(id),
    );
  }

  async addBroker(): Promise<void> {
    const { sites, operator } = this;
    const { world, brokers, plan } = sites;
    const id = plan.brokers + 1;
    if (brokers.includes(id)) return;
    const isFollowed = plan.hasStandby && !plan.isForeign && world.random.chance(0.6);
    world.tell(`Broker ${id} joins${isFollowed ? ", and gets a standby" : ""}.`);
    brokers.push(id);
    world.cluster.start(id);
    await operator.runtime.pause(2000);
    await sites.command(operator, (client) => sites.createTopic(client, "invoices", 1, false));
    if (isFollowed) sites.addStandby(id);
  }

  loseObjects(): void {
    const { random } = this.sites.world;
    const { place } = this.anyDestination();
    const prefix = random.pick([
      "objects/",
      "objects/",
      "backups/",
      "rounds/",
      "rounds/",
      "catalogue/",
      "writers/",
      STAMP,
      "",
    ]);
    const names = [...place.contents.objects.keys()].filter((name) => name.startsWith(prefix));
    const isWholeFolder = /objects|backups|catalogue/.test(prefix) && random.chance(0.3);
    const lost = isWholeFolder ? names : random.shuffle(names.slice(-random.pick([1, 4, 100]))).slice(0, 1);
    for (const name of lost) place.lose(name);
    this.sites.world.tell(`${place.name} loses ${isWholeFolder ? `all in ${prefix}` : (lost[0] ?? "nothing")}.`);
  }

  /** Draws the kind of object first, so that the few small ones are hit as often as the records. */
  flipBit(): void {
    const { world, plan } = this.sites;
    const { random } = world;
    const { place } = this.anyDestination();
    const objects = [...place.contents.objects].filter(([, { length }]) => length > 0);
    const kinds = Map.groupBy(objects, ([name]) => name.split("/")[0]);
    if (kinds.size === 0) return;
    const folder = plan.flippedFolder ?? (random.chance(0.2) ? OBJECTS : null);
    const hit =
      folder === null
        ? [random.pick(random.pick([...kinds.values()]).slice(-random.pick([1, 4, 100])))]
        : (kinds.get(folder) ?? []);
    for (const [name, { length }] of hit) place.flip(name, random.below(8 * length));
    world.tell(`A bit flips in ${folder === null ? hit[0][0] : `each of ${folder}/`} in ${place.name}.`);
  }

  slowDown(): void {
    const { place } = this.anyDestination();
    place.slowMs = this.sites.world.random.pick([2000, 15_000]);
    this.fault(`Writes to ${place.name} take up to ${place.slowMs / 1000} s`, [10, 30], () => (place.slowMs = 0));
  }

  failRequests(): void {
    const { place } = this.anyDestination();
    place.errorRate = this.sites.world.random.pick([0.1, 0.3, 1]);
    this.fault(`${100 * place.errorRate}% of the requests to ${place.name} fail`, [5, 30], () => (place.errorRate = 0));
  }

  /** The operator then frees the place, which must work unless another fault is in the way. */
  async fillPlace(): Promise<void> {
    const { operator, sites } = this;
    const { place, inspector } = this.anyDestination();
    place.capacityBytes = place.usedBytes + sites.world.random.pick([0, 0, 3000]);
    this.fault(`${place.name} is full`, [10, 40], () => (place.capacityBytes = Number.POSITIVE_INFINITY));
    await operator.runtime.pause(6000);
    const repository = await orFailure(Repository.open(place.contents));
    if (repository instanceof Failure) return;
    const ids = await repository.ids();
    const [id] = ids;
    if (!ids.some((each) => each > id && inspector.bases.has(each)) || sites.world.random.chance(0.5)) return;
    sites.world.tell(`The operator removes backup ${id} from ${place.name}.`);
    inspector.removed.add(id);
    const result = await orFailure(Repository.open(place.openFor(operator)).then((each) => removeBackup(each, id)));
    if (!(result instanceof Failure)) return;
    operator.say(result.message);
    if (result instanceof PlaceFull) enforce(`remove ${place.name}`, `it cannot free the place: ${result.message}`);
  }

  async deleteRecords(): Promise<void> {
    const { sites } = this;
    const plain = new Set(sites.told.logs().flatMap(({ topicId, isCompacted }) => (isCompacted ? [] : topicId)));
    const records = sites.told.current("record").filter(({ topicId }) => plain.has(topicId));
    if (records.length === 0) return;
    const last = sites.world.random.pick(records);
    sites.world.tell(
      `The operator deletes the records of ${last.topic}-${last.partition} up to offset ${last.offset}.`,
    );
    await sites.command(this.operator, (client) => client.deleteRecords(last));
  }

  async createOrDeleteTopic(): Promise<void> {
    const { sites, operator } = this;
    const { told, world } = sites;
    const existing = told.logs().find(({ topic }) => topic === "scratch");
    const isUnsure = [...factsOf(told.facts, "create"), ...factsOf(told.facts, "delete-topic")].some(
      ({ ackedMs }) => !Number.isFinite(ackedMs),
    );
    // After a request without a response, nobody knows which topic has the name.
    if (isUnsure) return;
    await sites.command(operator, async (client) => {
      if (existing !== undefined) {
        world.tell("The operator deletes scratch.");
        const fact = told.send({ kind: "delete-topic", topicId: existing.topicId });
        await deleteTopicAndWait(client.admin, "scratch");
        told.acknowledge(fact);
      }
      if (existing === undefined || world.random.chance(0.5))
        await sites.createTopic(client, "scratch", 1, world.random.chance(0.3));
    });
  }

  /** Copies the stopped cluster, or goes back to that copy. */
  async copyOrRollBack(): Promise<void> {
    const { sites, rollBack } = this;
    const { world, told } = sites;
    sites.killMain();
    const [copies, copiedMs] = [world.cluster.nodes.map(({ disk }) => disk.copyFiles()), world.trueMs];
    world.tell(`The operator stops the cluster, and ${rollBack === null ? "copies it" : "goes back to the copy"}.`);
    rollBack?.();
    this.rollBack = (): void => {
      for (const id of sites.brokers) {
        world.cluster.disk(id).replaceFiles(copies[id - 1]);
        world.cluster.prepare(id, ({ disk }) => disk.exists("/data") && adoptCopy(disk, "/data"));
      }
      told.undoSince(copiedMs);
    };
    if (rollBack !== null) this.rollBack = null;
    sites.startMain();
    await this.operator.runtime.pause(2000);
  }

  rest(): void {
    const { applications } = this.sites;
    applications.isResting = true;
    this.fault("The clients rest", [15, 70], () => (applications.isResting = false));
  }
}
