// A subject in a context is named `:.context:subject`. Here, a context is identified by that prefix,
// and the default context by "". Its config and mode are stored under the same name.

/** The context whose config and mode apply to all others. */
export const GLOBAL_CONTEXT = ":.__GLOBAL:";

export function contextOf(subject: string): string {
  return subject.startsWith(":.") ? subject.slice(0, subject.indexOf(":", 2) + 1) : "";
}

export function withoutContext(subject: string): string {
  return subject.slice(contextOf(subject).length);
}

/** Returns the full name of a subject. Unless it names its own context, it is in `context`. */
export function qualify(subject: string, context: string): string {
  if (!subject.startsWith(":.")) return context + subject;
  return (contextOf(subject) === "" ? `${subject}:` : subject).replace(/^:\.:/, "");
}

/** Returns a context's name in the API, such as ".shop". */
export function contextName(context: string): string {
  return context.slice(1, -1) || ".";
}

export function parseContextName(name: string): string {
  return qualify(`:.${name.replace(/^:?\.?|:$/g, "")}:`, "");
}

/** Returns the topic whose ACLs apply to a subject. */
export function topicOf(subject: string): string {
  return withoutContext(subject).replace(/-(key|value)$/, "");
}
