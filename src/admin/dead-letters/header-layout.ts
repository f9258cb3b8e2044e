// Finds which headers of a dead letter say what. The console's pages use this file too.

import { FORMATS, type Format, HEADER_ROLES, type HeaderNames, type HeaderRole } from "./formats.ts";

/** Indexes of the headers with each role. The first of them that has a text counts. */
export type Places = Readonly<Record<HeaderRole, readonly number[]>>;

/** What follows from the names of a record's headers. */
export interface HeaderLayout {
  /** Format of the latest failure. */
  readonly format: Format;
  readonly rivalHeaders: readonly string[] | undefined;
  readonly origin: Places;
  readonly error: Places;
  /** Null if no header describes an error of the key. */
  readonly keyError: Places | null;
  readonly addedHeaders: readonly string[];
}

interface KnownLayout {
  readonly names: readonly string[];
  readonly own: HeaderNames | undefined;
  readonly layout: HeaderLayout | null;
}

const ALL_ROLES: readonly HeaderRole[] = [...HEADER_ROLES, "wrapper", "causeException", "causeMessage"];
const MAX_KNOWN = 16;
/** The latest layouts, because the records of a topic have only a few. */
const known: KnownLayout[] = [];

/** Returns null if the names include no known header, and none of `own`. */
export function layoutOf(names: readonly string[], own?: HeaderNames): HeaderLayout | null {
  const isSame = (each: KnownLayout): boolean =>
    each.own === own && each.names.length === names.length && each.names.every((name, at) => name === names[at]);
  const found = known.find(isSame);
  if (found !== undefined) return found.layout;
  const layout = newLayout(names, own ?? {});
  if (known.unshift({ names, own, layout }) > MAX_KNOWN) known.pop();
  return layout;
}

function newLayout(names: readonly string[], own: HeaderNames): HeaderLayout | null {
  const [format, rival] = formatsOf(names, own);
  if (format === undefined) return null;
  const [oldest, latest] = format.prepends ? [-1, 0] : [0, -1];
  const current = Map.groupBy(withoutEarlierCauses(names, format), (at) => names[at]);
  const namesOf = (role: HeaderRole): string[] => [...(own[role] ?? []), ...(format[role] ?? [])];
  const keyNamesOf = (role: HeaderRole): readonly string[] => format.keyError?.[role] ?? [];
  const placesOf = (of: typeof keyNamesOf, index: number): Places => {
    const places = (role: HeaderRole): number[] => of(role).flatMap((name) => current.get(name)?.at(index) ?? []);
    return Object.fromEntries(ALL_ROLES.map((role) => [role, places(role)])) as Record<HeaderRole, number[]>;
  };
  const added = [...HEADER_ROLES.flatMap(namesOf), ...HEADER_ROLES.flatMap(keyNamesOf)];
  return {
    format,
    rivalHeaders: rival && [rival, format].flatMap(({ topic = [] }) => topic),
    // Each retry topic may add another origin, and only the first is the application's own topic.
    origin: placesOf(namesOf, names.some((name) => name === format.retried) ? oldest : latest),
    error: placesOf(namesOf, latest),
    keyError: ALL_ROLES.flatMap(keyNamesOf).some((name) => current.has(name)) ? placesOf(keyNamesOf, latest) : null,
    addedHeaders: [...new Set(names.filter((name) => added.includes(name) || format.added?.test(name)))],
  };
}

/** Returns the indexes of the headers that count. An earlier failure's headers begin at the second exception. */
function withoutEarlierCauses(names: readonly string[], { exception, optional }: Format): number[] {
  let failures = 0;
  return [...names.keys()].filter((at) => {
    if (exception?.includes(names[at])) failures++;
    return failures < 2 || !optional?.includes(names[at]);
  });
}

/** Returns the format of the latest failure, and a second one if the order of the headers leaves that open. */
function formatsOf(names: readonly string[], own: HeaderNames): (Format | undefined)[] {
  const present = names
    .flatMap((name) => FORMATS.filter(({ topic }) => topic?.includes(name)))
    .filter(({ marker }) => marker === undefined || names.includes(marker));
  const hasOwn = Object.values(own).some((each) => each.some((name) => names.includes(name)));
  const application = hasOwn ? { framework: "application" } : undefined;
  // A record may have inherited the headers of an earlier failure, whose offset does not belong to the user's topic.
  const chosen = own.topic?.find((name) => names.includes(name));
  if (chosen !== undefined) return [present.find(({ topic }) => topic?.includes(chosen)) ?? application];
  const [first, last] = [present.at(0), present.at(-1)];
  return first?.prepends && first !== last ? [last, first] : [last ?? application];
}
