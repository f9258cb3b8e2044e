import { Repository } from "../../../src/backup/repository.ts";
import { RoundStore } from "../../../src/backup/rounds/round-store.ts";
import type { Promotion } from "../../../src/backup/standby/ending.ts";
import { followBackup } from "../../../src/backup/standby/follow.ts";
import { type PromoteOptions, promoteStandby } from "../../../src/backup/standby/promote.ts";
import { type Site, savedStateOf } from "../../../src/backup/standby/standby.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { Crash, StandbyMachine } from "../standby-machine.ts";
import type { Place } from "./place.ts";
import { type Program, Unit, type World } from "./world.ts";

/** Thrown by a command whose process has died in the middle of a write to its disk. */
export class Died extends Failure {}

/** A node of the standby site, and its commands. */
export class StandbyNode {
  readonly id: number;
  readonly follower: Unit;
  /** What its commands have printed on standard error. */
  readonly notes: string[][] = [];
  private readonly world: World;
  private readonly place: Place;
  private readonly extraBroker: boolean;
  private machine: StandbyMachine | null = null;

  /** With `extraBroker`, the node may be one that the backup does not know. */
  constructor(world: World, place: Place, id: number, extraBroker: boolean) {
    this.extraBroker = extraBroker;
    this.world = world;
    this.place = place;
    this.id = id;
    this.follower = new Unit(world, `follow ${id}`, (program) =>
      this.run(program, (site) => followBackup(site, program.service, () => undefined)),
    );
  }

  get hasFollowed(): boolean {
    return this.machine !== null && savedStateOf(this.machine.site) !== null;
  }

  get files(): StandbyMachine {
    return this.machine as StandbyMachine;
  }

  /** Makes the running or next command die at one of its next writes. */
  crashSoon(): void {
    if (this.machine !== null) this.machine.crashAt = this.machine.changes + this.world.random.between(1, 60);
  }

  promote(options: Omit<PromoteOptions, "initialVoters">): Promise<Promotion> {
    const program = this.world.launch(`promote ${this.id}`, this.follower.machine);
    return this.run(program, (site) => promoteStandby(site, program.service, { ...options, initialVoters: null }));
  }

  private async run<R>(program: Program, command: (site: Site) => Promise<R>): Promise<R> {
    this.notes.push(program.notes);
    const rounds = new RoundStore(await Repository.open(this.place.openFor(program)));
    this.machine ??= new StandbyMachine(rounds, this.id, this.id);
    const { machine, extraBroker } = this;
    try {
      return await command({
        ...machine.site,
        rounds,
        extraBroker,
        ports: { ...machine.site.ports, clock: program.clock },
      });
    } catch (error) {
      if (!(error instanceof Crash)) throw error;
      const losesPower = this.world.random.chance(0.5);
      machine.restart(losesPower);
      throw new Died(losesPower ? "Its machine has lost power." : "It was killed during a write.");
    } finally {
      program.kill();
    }
  }
}
