// Runs in the walk's page, before the page's own scripts. It lists the controls, reads what the page says, and delays or
// loses responses. `view.ts` has the types of its results, and `tab.ts` calls it.

{
  const CONTROLS = "a[href], button, summary, input:not([type=file]), select, textarea";
  const PARTS = "dialog, li:has(.config-line), .act, .card, nav, header, main";
  /** A timer is part of the page's current work up to the first delay, and a pause up to the second. In ms. */
  const [MAX_WORK_MS, MAX_PAUSE_MS, MAX_POLL_MS] = [99, 999, 15_000];
  const real = { fetch, setTimeout, setInterval, clearTimeout };
  const { holdsTimers, allowedPaths } = globalThis.walkOptions;

  let controls = [];
  let requests = [];
  let presses = [];
  let pressedPart = null;
  let copied = "";
  let trouble = null;
  let delayed = [];
  let running = 0;
  const working = new Set();
  const heldTimers = new Map();

  const clean = (text) => text.replace(/\s+/g, " ").trim();
  const textOf = (element) =>
    element.matches("tr, dl > div") ? [...element.children].map(textOf).join(" | ") : clean(element.textContent);
  // biome-ignore lint/performance/useDomNodeTextContent: the rules need the visible text, with its line breaks
  const visibleText = (element) => element.innerText;
  const textsOf = (root, selector) => [...root.querySelectorAll(selector)].map(textOf);
  const isAllowed = (link) => link.origin === location.origin && new RegExp(allowedPaths).test(link.pathname);

  function labelOf(element) {
    const label = element.labels?.[0];
    return clean(element.ariaLabel ?? (label?.querySelector("span") ?? label ?? element).textContent).slice(0, 80);
  }

  function kindOf(element) {
    if (element.matches("[type=checkbox], [type=radio]")) return "check";
    return { A: "link", SUMMARY: "fold", BUTTON: "button", SELECT: "select" }[element.tagName] ?? "field";
  }

  function describe(element, index) {
    const part = element.closest(PARTS) ?? document.body;
    const label = labelOf(element);
    const isRepeated = element.matches("table *, nav *, .guess *");
    return {
      index,
      kind: kindOf(element),
      label,
      type: element.inputMode === "numeric" ? "number" : element.type,
      value: element.value ?? "",
      options: [...(element.options ?? [])].map(({ value }) => value),
      part: part.ariaLabel ?? (part.className || part.tagName),
      family: `${element.parentElement.className} ${element.tagName} ${element.className} ${isRepeated ? "" : label.split(" ")[0]}`,
      isMain: element.matches("[type=submit], .go, .primary, .danger"),
      isInDialog: element.closest("dialog") !== null,
      isInFrame: element.closest("main") === null && element.closest("dialog") === null,
    };
  }

  function readPart(part) {
    if (!part?.isConnected || !part.checkVisibility()) return null;
    const fields = [...part.querySelectorAll("input, select, textarea")];
    return {
      text: visibleText(part),
      fields: Object.fromEntries(fields.map((each) => [labelOf(each), each.value])),
      alerts: textsOf(part, "[role=alert]"),
    };
  }

  const heading = () => document.querySelector("h1")?.textContent ?? "";

  addEventListener(
    "click",
    (event) => {
      const control = event.target.closest(CONTROLS);
      if (control === null) return;
      // The page may have moved under the pointer.
      if (control.matches("a") && control.protocol !== "blob:" && !isAllowed(control)) {
        event.preventDefault();
        event.stopPropagation();
      } else if (control.matches("button")) {
        const part = control.closest(PARTS);
        if (presses.length === 0) pressedPart = part;
        presses.push({ label: labelOf(control), address: location.href, heading: heading(), part: readPart(part) });
      }
    },
    true,
  );

  // Painting takes a third of a walk's processor time. The layout stays the same without it.
  const unpainted = new CSSStyleSheet();
  unpainted.replaceSync("html, dialog, ::backdrop { opacity: 0 !important }");
  document.adoptedStyleSheets = [unpainted];

  navigator.clipboard.writeText = async (text) => {
    copied = text;
  };

  globalThis.fetch = async (address, options) => {
    const request = { method: options?.method ?? "GET", path: String(address), status: 0, isLost: false };
    requests.push(request);
    // The brokers of a scratch cluster are processes, whose events the judge does not get.
    if (request.path.includes("/api/scratch")) throw new TypeError("Failed to fetch");
    const kind = trouble !== null && (trouble.kind === "delay" || trouble.skips-- === 0) ? trouble.kind : null;
    request.isLost = kind === "lose-request" || kind === "lose-response";
    if (kind === "lose-request") throw new TypeError("Failed to fetch");
    let response;
    running++;
    try {
      response = await real.fetch.call(globalThis, address, options);
      request.status = response.status;
      await response.clone().arrayBuffer();
    } finally {
      running--;
    }
    if (request.isLost) throw new TypeError("Failed to fetch");
    if (kind === "delay" && trouble !== null) await new Promise((deliver) => delayed.push(deliver));
    return response;
  };

  // The console polls only when the walk says so. Then a seed takes the same path on a busy machine.
  if (holdsTimers) {
    const hold = (work, ms, repeats) => {
      const id = real.setTimeout.call(globalThis, () => {});
      heldTimers.set(id, { work, ms, repeats });
      return id;
    };
    globalThis.setInterval = (work, ms) => hold(work, ms, true);
    globalThis.setTimeout = (work, ms = 0) => {
      if (ms > MAX_WORK_MS) return hold(work, ms, false);
      const run = () => {
        working.delete(id);
        work();
      };
      const id = real.setTimeout.call(globalThis, run, ms);
      working.add(id);
      return id;
    };
    globalThis.clearTimeout = (id) => {
      heldTimers.delete(id);
      working.delete(id);
      real.clearTimeout.call(globalThis, id);
    };
    globalThis.clearInterval = globalThis.clearTimeout;
  }

  function fireTimers(maxMs) {
    for (const [id, { work, ms, repeats }] of [...heldTimers]) {
      if (ms > maxMs || !heldTimers.has(id)) continue;
      if (!repeats) heldTimers.delete(id);
      work();
    }
  }

  const sleep = (ms) => new Promise((done) => real.setTimeout.call(globalThis, done, ms));
  const lowestPriority = () => scheduler.postTask(() => {}, { priority: "background" });

  /** Resolves to true once the page has no work left, or to false after `limitMs`. */
  async function idle(limitMs) {
    const deadline = performance.now() + limitMs;
    for (let quiet = 0; quiet < 3;) {
      if (performance.now() > deadline) return false;
      quiet = running + working.size === 0 ? quiet + 1 : 0;
      await sleep(quiet === 0 ? 10 : 2);
      await lowestPriority();
    }
    return true;
  }

  globalThis.walkProbe = {
    async settle(limitMs, polls) {
      if (!(await idle(limitMs))) return false;
      fireTimers(polls ? MAX_POLL_MS : MAX_PAUSE_MS);
      return idle(limitMs);
    },

    look(selectors) {
      const root = [...document.querySelectorAll("dialog:modal")].at(-1) ?? document;
      controls = [...root.querySelectorAll(CONTROLS)].filter(
        (each) =>
          !each.matches(":disabled, [aria-disabled=true], .skip") &&
          (!each.matches("a") || isAllowed(each)) &&
          each.checkVisibility(),
      );
      return {
        address: location.href,
        heading: heading(),
        text: visibleText(document.body),
        texts: Object.fromEntries(selectors.map((each) => [each, textsOf(document, each)])),
        controls: controls.map(describe),
        pressedPart: readPart(pressedPart),
        copied,
      };
    },

    /** Returns the requests and the presses of buttons since the last call. */
    takeLog() {
      const log = { requests, presses };
      [requests, presses] = [[], []];
      return log;
    },

    /** Clicks `count` times on what is at the place of a control. Returns false if it is covered or gone. */
    async click(index, count) {
      const control = controls[index];
      if (control === undefined) return false;
      const target = control.matches("[type=radio], [type=checkbox]") ? (control.labels[0] ?? control) : control;
      target.scrollIntoView({ block: "center", inline: "center", behavior: "instant" });
      const [box] = target.getClientRects();
      if (box === undefined) return false;
      const [clientX, clientY] = [box.x + box.width / 2, box.y + box.height / 2];
      if (!target.contains(document.elementFromPoint(clientX, clientY))) return false;
      for (let detail = 1; detail <= count; detail++) {
        const hit = document.elementFromPoint(clientX, clientY);
        const init = { bubbles: true, cancelable: true, clientX, clientY, detail };
        await scheduler.postTask(
          () => {
            hit.closest(CONTROLS)?.focus({ preventScroll: true });
            if (hit.closest(":disabled") === null) hit.dispatchEvent(new PointerEvent("click", init));
          },
          { priority: "user-blocking" },
        );
      }
      return true;
    },

    reveal() {
      document.adoptedStyleSheets = [];
    },

    fill(index, value) {
      const control = controls[index];
      if (control === undefined) return;
      // React notices only a value that was set through the prototype.
      Reflect.set(Object.getPrototypeOf(control), "value", value, control);
      control.dispatchEvent(new Event(control.matches("select") ? "change" : "input", { bubbles: true }));
    },

    setTrouble(next) {
      trouble = next;
      for (const deliver of delayed) deliver();
      delayed = [];
    },
  };
}
