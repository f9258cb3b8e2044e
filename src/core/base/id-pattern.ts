/** Thrown if a pattern is invalid. `message` says what is wrong and where. */
export class PatternError extends Error {}

type Test = (character: number) => boolean;

interface Fork {
  readonly kind: "fork";
  readonly to: number[];
}

/**
 * A state of the automaton that a pattern compiles to: it consumes a character, forks, requires the
 * start or end of the id, or accepts the id.
 */
type Step = Fork | { readonly kind: "take"; readonly test: Test } | { readonly kind: "start" | "end" | "done" };

/** Emits the steps of one part of the pattern. Called once per repetition. */
type Part = () => void;

/** Maximum size of a pattern, in steps after its repetitions are expanded. */
const MAX_STEPS = 10_000;
const MAX_DEPTH = 100;

const isDigit: Test = (c) => c >= 48 && c <= 57;
const isWord: Test = (c) => isDigit(c) || (c >= 65 && c <= 90) || (c >= 97 && c <= 122) || c === 95;
const isSpace: Test = (c) => c === 32 || (c >= 9 && c <= 13 && c !== 11);
const not =
  (test: Test): Test =>
  (c) =>
    !test(c);

const CLASSES: Readonly<Record<string, Test>> = {
  d: isDigit,
  D: not(isDigit),
  w: isWord,
  W: not(isWord),
  s: isSpace,
  S: not(isSpace),
};
const CONTROLS: Readonly<Record<string, number>> = { t: 9, n: 10, f: 12, r: 13 };

/**
 * A client-supplied regular expression that must match a whole id. Matching takes time proportional
 * to the id's length, whereas JavaScript's own engine can take exponential time and block the
 * broker's only thread. Supports RE2's syntax except for flags, named classes and `\b`.
 */
export class IdPattern {
  private readonly steps: Step[] = [];
  private readonly text: string;
  private at = 0;
  private depth = 0;

  /**
   * Compiles a pattern. Unlike the constructor, returns the error message if the pattern is
   * invalid.
   */
  static compile(text: string): IdPattern | string {
    try {
      return new IdPattern(text);
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      return error.message;
    }
  }

  /** Throws PatternError if the pattern is invalid. */
  constructor(text: string) {
    this.text = text;
    const whole = this.parseChoice();
    if (this.at < text.length) this.fail("a ) without a matching (");
    whole();
    this.add({ kind: "done" });
  }

  matches(id: string): boolean {
    let places = this.reachableSteps([0], true, id.length === 0);
    let remaining = id.length;
    for (const character of id) {
      const code = character.codePointAt(0) as number;
      remaining -= character.length;
      const next: number[] = [];
      for (const place of places) {
        const step = this.steps[place];
        if (step.kind === "take" && step.test(code)) next.push(place + 1);
      }
      places = this.reachableSteps(next, false, remaining === 0);
      if (places.size === 0) return false;
    }
    return places.has(this.steps.length - 1);
  }

  /** Returns the steps that can be reached from `from` without consuming a character. */
  private reachableSteps(from: number[], isStart: boolean, isEnd: boolean): Set<number> {
    const reached = new Set<number>();
    const open = from;
    for (let place = open.pop(); place !== undefined; place = open.pop()) {
      if (reached.has(place)) continue;
      reached.add(place);
      const step = this.steps[place];
      if (step.kind === "fork") open.push(...step.to);
      else if ((step.kind === "start" && isStart) || (step.kind === "end" && isEnd)) open.push(place + 1);
    }
    return reached;
  }

  private add(step: Step): void {
    if (this.steps.length >= MAX_STEPS) throw new PatternError(`the pattern "${this.text}" is too large`);
    this.steps.push(step);
  }

  private fork(...to: number[]): Fork {
    const fork: Fork = { kind: "fork", to };
    this.add(fork);
    return fork;
  }

  private fail(reason: string): never {
    throw new PatternError(`${reason}, at position ${this.at} of "${this.text}"`);
  }

  private get next(): string | undefined {
    return this.text[this.at];
  }

  /** Parses alternatives, such as `a|b|c`. */
  private parseChoice(): Part {
    const choices = [this.parseSequence()];
    while (this.next === "|") {
      this.at++;
      choices.push(this.parseSequence());
    }
    return () => {
      const begin = this.fork();
      const ends = choices.map((choice) => {
        begin.to.push(this.steps.length);
        choice();
        return this.fork();
      });
      for (const end of ends) end.to.push(this.steps.length);
    };
  }

  private parseSequence(): Part {
    const parts: Part[] = [];
    while (this.next !== undefined && this.next !== "|" && this.next !== ")") parts.push(this.parseRepetition());
    return () => {
      for (const part of parts) part();
    };
  }

  private parseRepetition(): Part {
    const part = this.parseAtom();
    const [least, most] = this.parseBounds();
    if (least === 1 && most === 1) return part;
    return () => {
      for (let i = 0; i < least; i++) part();
      if (most === Number.POSITIVE_INFINITY) {
        const place = this.steps.length;
        const fork = this.fork(place + 1);
        part();
        this.fork(place);
        fork.to.push(this.steps.length);
        return;
      }
      const forks: Fork[] = [];
      for (let i = least; i < most; i++) {
        forks.push(this.fork(this.steps.length + 1));
        part();
      }
      for (const fork of forks) fork.to.push(this.steps.length);
    };
  }

  private parseBounds(): readonly [number, number] {
    const counted = /^\{(\d{1,4})(?:(,)(\d{0,4}))?\}/.exec(this.text.slice(this.at, this.at + 12));
    let found: readonly [number, number] = [1, 1];
    if (counted !== null) {
      const least = Number(counted[1]);
      const most = counted[2] === undefined ? least : counted[3] === "" ? Number.POSITIVE_INFINITY : Number(counted[3]);
      if (most < least) this.fail("a repetition whose maximum is below its minimum");
      this.at += counted[0].length;
      found = [least, most];
    } else if (this.next === "*") found = [0, Number.POSITIVE_INFINITY];
    else if (this.next === "+") found = [1, Number.POSITIVE_INFINITY];
    else if (this.next === "?") found = [0, 1];
    else return found;
    if (counted === null) this.at++;
    // Greedy and lazy repetitions are equivalent, because the whole id must match.
    if (this.next === "?") this.at++;
    if (this.next !== undefined && "*+?".includes(this.next)) this.fail("a repetition of a repetition");
    return found;
  }

  private parseAtom(): Part {
    const character = String.fromCodePoint(this.text.codePointAt(this.at) as number);
    if ("*+?".includes(character)) this.fail("a repetition of nothing");
    this.at += character.length;
    if (character === "(") return this.parseGroup();
    if (character === "^") return () => this.add({ kind: "start" });
    if (character === "$") return () => this.add({ kind: "end" });
    const test = this.parseTest(character);
    return () => this.add({ kind: "take", test });
  }

  private parseTest(character: string): Test {
    if (character === "[") return this.parseSet();
    if (character === ".") return (c) => c !== 10;
    return character === "\\" ? this.parseEscape() : matchOnly(character);
  }

  private parseGroup(): Part {
    if (this.text.startsWith("?:", this.at)) this.at += 2;
    else if (this.next === "?") this.fail("an unsupported kind of group");
    if (++this.depth > MAX_DEPTH) this.fail(`more than ${MAX_DEPTH} nested groups`);
    const choice = this.parseChoice();
    this.depth--;
    if (this.next !== ")") this.fail("a ( without a matching )");
    this.at++;
    return choice;
  }

  private parseEscape(): Test {
    const character = this.next;
    if (character === undefined) this.fail("a \\ at the end");
    this.at++;
    if (character in CLASSES) return CLASSES[character];
    if (character in CONTROLS) return matchOnly(String.fromCharCode(CONTROLS[character]));
    if (/[A-Za-z0-9]/.test(character)) this.fail(`\\${character} is not supported`);
    return matchOnly(character);
  }

  private parseSet(): Test {
    const isNegated = this.next === "^";
    if (isNegated) this.at++;
    const tests: Test[] = [];
    for (let isFirst = true; isFirst || this.next !== "]"; isFirst = false) {
      const first = this.parseMember();
      if (typeof first !== "number") {
        tests.push(first);
        continue;
      }
      let last = first;
      if (this.next === "-" && this.text[this.at + 1] !== "]") {
        this.at++;
        const end = this.parseMember();
        if (typeof end !== "number" || end < first) this.fail("a range whose end is below its start");
        last = end;
      }
      tests.push((c) => c >= first && c <= last);
    }
    this.at++;
    return (c) => tests.some((test) => test(c)) !== isNegated;
  }

  /** Parses one character or a class such as `\d`. */
  private parseMember(): number | Test {
    const code = this.text.codePointAt(this.at);
    if (code === undefined) this.fail("a [ without a matching ]");
    this.at += code > 0xffff ? 2 : 1;
    if (code !== 92) return code;
    const escaped = this.next;
    if (escaped !== undefined && !(escaped in CLASSES) && !(escaped in CONTROLS) && !/[A-Za-z0-9]/.test(escaped)) {
      this.at++;
      return escaped.charCodeAt(0);
    }
    return this.parseEscape();
  }
}

function matchOnly(character: string): Test {
  const code = character.codePointAt(0);
  return (c) => c === code;
}
