// What determines a run of the chapter "A whole cluster, alive", and the text that holds it in a link.

/** Virtual time between two pictures, in ms. Actions happen between ticks. */
export const TICK_MS = 100;
/** Number of ticks after which a run ends, so that a link cannot keep a browser busy for ever. */
export const MAX_TICKS = 18_000;
export const MAX_ACTIONS = 200;

export const CONSUMERS = ["Ann", "Ben", "Eve", "Joe", "Kim"] as const;
/** Number of consumers with which a run begins. `revive` adds the others. */
export const FIRST_CONSUMERS = 3;

/** The values that each setting allows. An `acks` of −1 is "all", and 0 racks means no `broker.rack`. */
export const KNOBS = {
  brokers: [1, 2, 3, 4, 5],
  partitions: [1, 2, 3, 4],
  replicas: [1, 2, 3, 4, 5],
  acks: [-1, 1],
  minInsync: [1, 2, 3, 4, 5],
  racks: [0, 2, 3],
} as const;

export type Knob = keyof typeof KNOBS;
export type Settings = Readonly<Record<Knob, number>>;
export const KNOB_NAMES = Object.keys(KNOBS) as Knob[];

export const SAFE_SETTINGS: Settings = { brokers: 3, partitions: 3, replicas: 3, acks: -1, minInsync: 2, racks: 0 };

/** Returns the values of a knob that fit the other settings. */
export function choicesFor(knob: Knob, { brokers, replicas }: Settings): number[] {
  const most = knob === "minInsync" ? replicas : knob === "replicas" || knob === "racks" ? brokers : Infinity;
  return KNOBS[knob].filter((value) => value <= most);
}

/** Changes one setting, and lowers those that no longer fit. */
export function withSetting(settings: Settings, knob: Knob, value: number): Settings {
  const next = { ...settings, [knob]: value };
  for (const each of KNOB_NAMES) next[each] = Math.max(...choicesFor(each, next).filter((it) => it <= next[each]));
  return next;
}

/** Returns the letter of a broker's rack, or "" if there are no racks. */
export function rackOf(broker: number, { brokers, racks }: Settings): string {
  return racks === 0 ? "" : "ABC"[Math.floor(((broker - 1) * racks) / brokers)];
}

/** Returns the brokers that a target names: a broker's id, or a rack's letter. */
export function brokersAt(target: string, settings: Settings): number[] {
  return KNOBS.brokers.filter((id) => id <= settings.brokers && [String(id), rackOf(id, settings)].includes(target));
}

const VERBS = ["kill", "start", "cut", "reconnect", "wipe", "crash", "revive", "slow", "hurry", "replicate"] as const;

export interface Move {
  readonly verb: (typeof VERBS)[number];
  /** A consumer's name for `crash` to `hurry`, the number of replicas for `replicate`, else a broker or rack. */
  readonly target: string;
}

export interface Action extends Move {
  readonly tick: number;
}

/** Everything that determines a run up to a tick. */
export interface Run {
  readonly seed: number;
  readonly settings: Settings;
  readonly actions: readonly Action[];
  readonly tick: number;
}

export interface RunLink {
  readonly release: string;
  /** Index of the chapter's step. The sandbox follows the last step. */
  readonly step: number;
  readonly run: Run;
  /** Hash of all events of the run. */
  readonly hash: string;
}

export function writeRunLink({ release, step, run, hash }: RunLink): string {
  const settings = KNOB_NAMES.map((knob) => run.settings[knob]).join(".");
  const actions = run.actions.map(({ tick, verb, target }) => `${tick}-${verb}-${target}`).join(".");
  return [release, step, run.seed, settings, actions, run.tick, hash].join("_");
}

/** Reads the result of `writeRunLink`. Throws an error that names the damaged part. */
export function readRunLink(text: string): RunLink {
  const parts = text.split("_");
  if (parts.length !== 7) throw new Error(`The link has ${parts.length} parts instead of 7. Its end may be missing.`);
  const [release, step, seed, settingsText, actionsText, tickText, hash] = parts;
  const values = settingsText.split(".");
  const settings = Object.fromEntries(KNOB_NAMES.map((knob, at) => [knob, Number(values[at])])) as Settings;
  for (const [at, knob] of KNOB_NAMES.entries()) requireOneOf(knob, values[at], choicesFor(knob, settings));
  const tick = wholeNumber("time", tickText, 0, MAX_TICKS);
  const words = actionsText === "" ? [] : actionsText.split(".");
  wholeNumber("number of actions", String(words.length), 0, MAX_ACTIONS);
  const actions: Action[] = [];
  for (const word of words) {
    const [at, name, target] = word.split("-");
    const verb = requireOneOf("action", name, VERBS);
    requireOneOf(`target of "${verb}"`, target, targetsOf(verb, settings));
    if (verb === "wipe" && hasWiped(actions)) throw new Error("The link wipes twice, but a run may wipe only once.");
    actions.push({ tick: wholeNumber("time of an action", at, actions.at(-1)?.tick ?? 0, tick), verb, target });
  }
  const run = { seed: wholeNumber("seed", seed, 0, 2 ** 32), settings, actions, tick };
  return { release, step: wholeNumber("step", step, 0, 99), run, hash };
}

export function hasWiped(actions: readonly Action[]): boolean {
  return actions.some(({ verb }) => verb === "wipe");
}

function targetsOf(verb: Move["verb"], settings: Settings): readonly (string | number)[] {
  if (["crash", "revive", "slow", "hurry"].includes(verb)) return CONSUMERS;
  const ids = choicesFor("replicas", settings);
  return verb === "replicate" ? ids : [...ids, ..."ABC".slice(0, settings.racks)];
}

function requireOneOf<Value>(what: string, text: string | undefined, allowed: readonly Value[]): Value {
  const found = allowed.find((each) => String(each) === text);
  if (found !== undefined) return found;
  throw new Error(`The link's ${what} is "${text ?? ""}", but must be one of ${allowed.join(", ")}.`);
}

function wholeNumber(what: string, text: string, min: number, max: number): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw new Error(`The link's ${what} is "${text}", but must be a whole number from ${min} to ${max}.`);
}
