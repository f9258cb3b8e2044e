import { COMMAND_CONFIG_PLACEHOLDER, formatShellCommand, type HoldfastCommand } from "../../command-line";
import type { Status } from "../../shapes";
import { backend } from "./backend";
import { Copy } from "./parts";
import { SIGNED_IN_USER } from "./signed-in";
import { useStatus } from "./status";

/** Maximum displayed length of a command, in characters. The whole command is still copied. */
const SHOWN_CHARS = 400;
const PROPERTIES =
  SIGNED_IN_USER === undefined
    ? "this cluster's lines of the clusters file, without the cluster's name in front"
    : "your own login";

/**
 * Returns a function that builds commands for this cluster. By default, commands use the local
 * cluster of `holdfast up`, so `--bootstrap-server` is added for any other cluster, if the command `connects`.
 */
export function useHoldfastCommand(connects = true): HoldfastCommand {
  const status = useStatus().data;
  const isOfUp = backend.isInPage || status === undefined || status.processes.length > 0;
  const cluster = isOfUp ? [] : ["--bootstrap-server", status.bootstrapServers];
  const login = status?.commandConfig ? ["--command-config", status.commandConfig] : [];
  const program = status?.usesNpx === true ? ["npx", "--no-install", "holdfast"] : ["holdfast"];
  return (words) => formatShellCommand([...program, ...words, ...(connects ? [...cluster, ...login] : [])]);
}

/** Shows the command line that is equivalent to a form, so that the user can copy it. */
export function EquivalentLine({ line, title = "Equivalent command" }: { line: string; title?: string | undefined }) {
  return (
    <p className="small muted">
      {title}: <Copy text={line} label={line.length > SHOWN_CHARS ? `${line.slice(0, SHOWN_CHARS)} …` : line} />
      {line.endsWith(COMMAND_CONFIG_PLACEHOLDER)
        ? ` Replace ${COMMAND_CONFIG_PLACEHOLDER} with a file that contains ${PROPERTIES}.`
        : null}
    </p>
  );
}

/** Shows the `holdfast` command that is equivalent to a form. */
export function Equivalent({ words }: { words: readonly string[] }) {
  return <EquivalentLine line={useHoldfastCommand()(words)} />;
}

interface EquivalentRequestProps {
  readonly service: keyof Status["curlLogins"];
  readonly method: string;
  readonly path: string;
  readonly body?: object;
  readonly title?: string;
}

/**
 * Shows the curl command that sends a form's request to the schema registry or to Kafka Connect.
 */
export function EquivalentRequest({ service, method, path, body, title }: EquivalentRequestProps) {
  const status = useStatus().data;
  if (status === undefined) return null;
  const data = body === undefined ? [] : ["-H", "Content-Type: application/json", "-d", JSON.stringify(body)];
  const words = ["curl", ...status.curlLogins[service], "-X", method, `${status[service]}${path}`, ...data];
  return <EquivalentLine line={formatShellCommand(words)} title={title} />;
}
