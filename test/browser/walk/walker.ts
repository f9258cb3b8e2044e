import { SeededRandom } from "../../../src/core/base/random.ts";
import type { Tab } from "./tab.ts";
import type { Control, View } from "./view.ts";

/** The things that differ between a user of the console and a learner in the course. */
export interface Habits {
  /** Factor by which the user prefers a control that the page highlights. */
  readonly mainWeight: number;
  /** Probability that the user looks only at the controls around a highlighted one. */
  readonly focusChance: number;
  /** Probability that a step leaves the page without using a control. */
  readonly leaveChance: number;
  /** Probability that a press of a highlighted control is doubled or meets trouble. For others, it is a third. */
  readonly troubleChance: number;
  /** Returns what the user types into a field. */
  valueFor(field: Control, view: View, random: SeededRandom): string;
  /** Returns the path of a page like the current one, or of any other page. */
  similarPath(view: View, random: SeededRandom): string;
}

const keyOf = ({ kind, label }: Control): string => `${kind} ${label}`;

/** Returns the controls of an open dialog, or else of the parts that have a highlighted control. */
function nearMain(controls: readonly Control[]): readonly Control[] {
  const parts = new Set(controls.filter(({ isMain }) => isMain).map(({ part }) => part));
  const candidates = [controls.filter(({ isInDialog }) => isInDialog), controls.filter(({ part }) => parts.has(part))];
  return candidates.find(({ length }) => length > 0) ?? controls;
}

/** A user who tries the controls that a page has, with a taste for new ones. */
export class Walker {
  /** The steps so far, in words. */
  readonly steps: string[] = [];
  view!: View;
  /** The path that the last step went to without using a control; null if there is none. */
  opened: string | null = null;
  private readonly tab: Tab;
  private readonly habits: Habits;
  private readonly seeds: SeededRandom;
  private random: SeededRandom;
  /** How often each kind of control was used under the current heading. */
  private readonly uses = new Map<string, number>();
  /** The controls that were there before the last step. */
  private known = new Set<string>();
  private lastPart = "";
  private openedCopy = "";

  constructor(tab: Tab, habits: Habits, seed: number) {
    this.tab = tab;
    this.habits = habits;
    this.seeds = new SeededRandom(seed);
    this.random = this.seeds.fork();
  }

  async open(path: string): Promise<void> {
    this.steps.push(`open ${path}`);
    this.opened = path;
    await this.tab.load(path);
    await this.look();
  }

  async show(path: string): Promise<void> {
    this.steps.push(`switch to ${path}`);
    this.opened = path;
    await this.tab.show(path);
    await this.look();
  }

  /** Waits for the page, and updates `view`. With `polls`, the page first refreshes its data. */
  async look(polls = false): Promise<View> {
    this.view = await this.tab.settle(polls);
    return this.view;
  }

  /** Takes one step, which presses at most one button that may change something. */
  async step(): Promise<void> {
    // Each step has its own numbers, so a page that differs a little does not change all later steps.
    this.random = this.seeds.fork();
    const { random, view } = this;
    const { origin } = new URL(view.address);
    const control = this.choose(random.chance(this.habits.focusChance) ? nearMain(view.controls) : view.controls);
    const isBusy = view.controls.some(({ isInDialog }) => isInDialog);
    const leaves = random.chance(this.habits.leaveChance / (isBusy ? 3 : 1));
    this.opened = null;
    this.known = new Set(view.controls.map(keyOf));
    if (view.copied !== this.openedCopy && view.copied.startsWith(origin)) {
      this.openedCopy = view.copied;
      await this.open(view.copied.slice(origin.length));
    } else if (control === undefined || leaves) await this.leave();
    else await this.use(control);
  }

  private async leave(): Promise<void> {
    const { random, tab } = this;
    const roll = random.fraction();
    if (roll < 0.55) return this.show(this.habits.similarPath(this.view, random));
    const by = random.pick([-1, -1, -2, -3, 1, 2]);
    this.steps.push(roll < 0.9 ? `go ${by < 0 ? "back" : "forward"} by ${Math.abs(by)}` : "reload");
    await (roll < 0.9 ? tab.travel(by) : tab.load());
    await this.look();
  }

  private choose(controls: readonly Control[]): Control | undefined {
    const hasWayOn = controls.some(({ isMain }) => isMain);
    const sizes = new Map<string, number>();
    for (const { family } of controls) sizes.set(family, (sizes.get(family) ?? 0) + 1);
    const weights = controls.map((each) => {
      const factors = [
        each.isMain ? this.habits.mainWeight : 1,
        1 / (1 + 2 * (this.uses.get(each.isMain ? keyOf(each) : each.family) ?? 0)),
        each.kind === "button" ? 2 : 1,
        // Without a way forward, the user looks for a field that is still empty.
        each.kind === "field" && each.value === "" && each.isInDialog ? (hasWayOn ? 2 : 12) : 1,
        each.isInDialog ? 6 : each.isInFrame ? 0.3 : 1,
        each.part === this.lastPart ? 4 : 1,
        this.known.has(keyOf(each)) ? 1 : 3,
        /^(Close|Cancel)$/.test(each.label) ? 0.3 : /\b(copy|sort)\b/.test(each.family) ? 0.05 : 1,
        Math.min(1, 3 / (sizes.get(each.family) ?? 1)),
      ];
      return factors.reduce((product, factor) => product * factor);
    });
    let rest = this.random.fraction() * weights.reduce((sum, weight) => sum + weight, 0);
    return controls.find((_, index) => {
      rest -= weights[index];
      return rest < 0;
    });
  }

  private async use(control: Control): Promise<void> {
    const { heading } = this.view;
    const key = control.isMain ? keyOf(control) : control.family;
    this.uses.set(key, (this.uses.get(key) ?? 0) + 1);
    this.lastPart = control.part;
    if (control.kind === "field" || control.kind === "select") await this.fill(control);
    else if (control.kind === "button" || control.kind === "link") await this.press(control);
    else await this.click(control, "click");
    await this.look();
    if (this.view.heading !== heading) this.uses.clear();
  }

  private async fill(control: Control): Promise<void> {
    const { random } = this;
    const isList = control.kind === "select";
    const value = isList ? random.pick(control.options) : this.habits.valueFor(control, this.view, random);
    this.steps.push(`set “${control.label}” to ${JSON.stringify(value)}`);
    await this.tab.fill(control, value ?? "");
  }

  /** Presses a button or a link: once or twice, and with or without trouble in the network. */
  private async press(control: Control): Promise<void> {
    const { random, tab } = this;
    const roll = (random.fraction() / this.habits.troubleChance) * (control.isMain ? 1 : 3);
    if (roll < 0.45) {
      // Both clicks must come before the response, however slow the machine is.
      await tab.setTrouble({ kind: "delay" });
      await this.click(control, "double-click", 2);
      await this.look();
    } else if (roll < 0.7) {
      await tab.setTrouble({ kind: "delay" });
      await this.click(control, "with delayed responses, click");
      await this.look();
      await (random.chance(0.5) ? this.leave() : this.clickAgain(control));
      this.opened = null;
      this.steps.push("deliver the delayed responses");
    } else if (roll < 1) {
      const kind = random.chance(0.75) ? "lose-response" : "lose-request";
      const skips = random.chance(0.8) ? 0 : 1;
      await tab.setTrouble({ kind, skips });
      await this.click(control, `lose ${kind.slice("lose-".length)} ${skips + 1} after a click on`);
      await this.look();
    } else return this.click(control, "click");
    await tab.setTrouble(null);
  }

  private async clickAgain(control: Control): Promise<void> {
    const [same, ...others] = this.view.controls.filter((each) => keyOf(each) === keyOf(control));
    if (same === undefined || others.length > 0) return;
    await this.click(same, "click again");
    await this.look();
  }

  private async click(control: Control, verb: string, count = 1): Promise<void> {
    this.steps.push(`${verb} ${control.kind} “${control.label}”`);
    if (!(await this.tab.click(control, count))) this.steps.push("(it was covered)");
  }
}
