import type { Admin } from "../admin/admin.ts";
import type { ClientProperties } from "../admin/client/client-file.ts";
import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import { TOTAL_MS } from "../admin/client/patience.ts";
import { shareAddress } from "../admin/client/shell-cluster.ts";
import { type ClusterRecord, runningClusters } from "../cluster/runtime-directory.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { announceCluster, isReadOnly } from "./cluster-notice.ts";
import { belongTo, onlyCluster, ownsAddresses, type Selection, select, sharesBroker } from "./cluster-selection.ts";
import type { ClusterChoice } from "./options.ts";
import { note } from "./output/output.ts";
import { throttleReporter } from "./output/throttle-notes.ts";
import { exitRefused } from "./refused-login.ts";

/**
 * The selected cluster's bootstrap servers, and a client runtime with credentials if its brokers
 * require authentication.
 */
export interface ClusterAccess {
  readonly bootstrapServers: string;
  readonly runtime: ClientRuntime | undefined;
  /** The cluster's record; undefined unless this user runs it on this machine. */
  readonly known: ClusterRecord | undefined;
  readonly selection: Selection;
}

/** Returns the value of an option, unless it comes from a variable that belongs to another cluster. */
export function ownOption<Choice extends ClusterChoice, Key extends keyof Choice & string>(
  choice: Choice,
  key: Key,
  selection: Selection | undefined,
): Choice[Key] | undefined {
  return selection?.ownsVariables === false && choice.run?.variables[key] !== undefined ? undefined : choice[key];
}

/** The settings in each command's --command-config, which may be a pipe that can be read only once. */
const files = new WeakMap<object, ClientProperties>();
const runtimes = new WeakMap<ClientProperties, ClientRuntime>();

/** Returns the settings in --command-config, if that option applies to the selected cluster. */
export async function givenProperties(
  choice: ClusterChoice,
  selection: Selection | undefined,
): Promise<ClientProperties | undefined> {
  const path = ownOption(choice, "commandConfig", selection);
  if (path === undefined) return undefined;
  const { readClientProperties } = await import("../admin/client/client-file.ts");
  return files.getOrInsertComputed(choice.run ?? choice, () => readClientProperties(path));
}

/**
 * Returns the selected cluster with its login, which is that of --command-config or of the cluster's name. For a secured
 * cluster started by `up` on this machine, it is found automatically.
 */
export async function chosenAccess(choice: ClusterChoice): Promise<ClusterAccess> {
  const selection = await select(choice);
  const { bootstrapServers: chosen, named, source } = selection;
  const file = await givenProperties(choice, selection);
  if (file !== undefined) await requireOwnFile(choice, file, selection);
  const known = (await runningClusters()).find((each) => ownsAddresses(each, chosen));
  const given = file ?? named?.properties;
  // The cluster's own login works only on its own ports, which stand in for a compose file's listener with a login.
  const isClientPort = known !== undefined && !ownsAddresses({ brokers: known.brokers }, chosen);
  const isPlain = known?.clientListeners?.some(
    ({ port, protocol }) => protocol === "PLAINTEXT" && chosen.endsWith(`:${port}`),
  );
  const staysClient = isClientPort && (isPlain || given !== undefined || source === "--bootstrap-server");
  const bootstrapServers = isClientPort && !staysClient ? known.bootstrapServers : chosen;
  const ownFile = staysClient ? undefined : known?.clientProperties;
  let runtime: ClientRuntime | undefined;
  if (given !== undefined || ownFile !== undefined) {
    const { runtimeFromFile, runtimeFromProperties } = await import("../admin/client/client-security.ts");
    runtime = given && runtimes.getOrInsertComputed(given, () => runtimeFromProperties(given, exitRefused));
    if (ownFile !== undefined && file === undefined && !given?.has("security.protocol"))
      runtime = { ...runtimeFromFile(ownFile, exitRefused), timeouts: runtime?.timeouts };
  }
  await announceCluster(choice.run, selection);
  return { bootstrapServers, runtime, known, selection };
}

/** The names that librdkafka, Python's clients and frameworks have for `bootstrap.servers`. */
const ADDRESSES = /(bootstrap\W?_?servers?|metadata\.broker\.list)$/i;

/** Throws if a client's file names its own cluster, and the command would take its login to another without being told. */
async function requireOwnFile(choice: ClusterChoice, file: ClientProperties, selection: Selection): Promise<void> {
  const { bootstrapServers, source } = selection;
  const addresses = [...file].filter(([each]) => ADDRESSES.test(each));
  const [name, own] = addresses.find(([each]) => each === "bootstrap.servers") ?? addresses[0] ?? [];
  const isPaired = source === "KAFKA_BROKERS" && choice.run?.variables.commandConfig !== undefined;
  if (!own || source.startsWith("--") || isPaired) return;
  if (shareAddress(own, bootstrapServers) || (await belongTo(bootstrapServers, own))) return;
  throw new Failure(
    `${file.locate(name)}: the file is for ${own}, but the command would go to ${bootstrapServers}.`,
    "Choose the cluster with --bootstrap-server or --cluster.",
    ExitCode.usage,
  );
}

/** Connects to the chosen cluster. `limitMs` shortens the wait for a cluster that does not respond. */
export async function connectToChosen(choice: ClusterChoice, limitMs?: number): Promise<Admin> {
  const [{ bootstrapServers, runtime, selection }, { Admin }, { THIS_PROCESS }] = await Promise.all([
    chosenAccess(choice),
    import("../admin/admin.ts"),
    import("../admin/client/this-process.ts"),
  ]);
  const { timeouts } = runtime ?? THIS_PROCESS;
  return Admin.connect(bootstrapServers, undefined, timeouts?.totalMs, {
    ...(runtime ?? THIS_PROCESS),
    timeouts: {
      ...timeouts,
      ...(limitMs !== undefined && { totalMs: Math.min(limitMs, timeouts?.totalMs ?? TOTAL_MS) }),
    },
    // Only a backup goes on without its change. Other reads must work even if the clusters file is invalid.
    isReadOnly: choice.run?.name.startsWith("backup ") === true && (await isReadOnly(selection)),
    onThrottle: throttleReporter(note),
    onWait: (brokers, waitMs) =>
      note(`No response yet from ${brokers.join()}. Waiting for up to ${Math.ceil(waitMs / 1000)} s.`),
  });
}

/** Returns the selected cluster, which must be one of those that this user runs on this machine. */
export async function chosenCluster(choice: ClusterChoice): Promise<ClusterRecord> {
  const selection = await select(choice);
  const advice =
    "This command needs a cluster from `holdfast up` or `holdfast exec`. If a test started the cluster, call its methods instead.";
  const record =
    selection.local ??
    onlyCluster(await runningClusters(), (each) => sharesBroker(each, selection.bootstrapServers), advice, selection);
  await announceCluster(choice.run, selection);
  return record;
}
