import { Command, Option } from "commander";
import type { Admin } from "../../admin/admin.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ForceOptions } from "../missed-target.ts";
import { nonEmpty, nonEmptyName } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface PasswordOptions extends CommonOptions, ForceOptions {
  readonly mechanism: string;
  readonly password?: string;
  readonly passwordStdin?: boolean;
}

const MECHANISMS = ["SCRAM-SHA-512", "SCRAM-SHA-256"];
const PASSWORD_BYTES = 18;

export function define(): Command {
  const user = new Command("user").description("manage users that log in with SCRAM");
  addCommonOptions(user.command("list").alias("describe").description("list the users")).action(list);
  addCommonOptions(user.command("create").alias("alter").description("create a user, or change the password"))
    .argument("<name>", "name of the user", nonEmptyName("user"))
    .addOption(
      new Option("--mechanism <mechanism>", "SASL mechanism; the user's other one gets the password too")
        .choices(MECHANISMS)
        .default(MECHANISMS[0]),
    )
    .option("--password <password>", "the password (default: a random one, which is printed)", nonEmpty("--password"))
    .option("--password-stdin", "read the password from standard input")
    .option("--force", "set it without asking, and although the user's password for PLAIN stays valid")
    .addHelpText("after", "\nExample:\n  holdfast user create alice --password-stdin < alice.txt")
    .action(create);
  addCommonOptions(user.command("delete").description("delete a user"))
    .argument("<name>", "name of the user", nonEmptyName("user"))
    .option("--force", "delete it although its password for PLAIN stays valid, or this command logs in as it")
    .action(remove);
  return user;
}

async function list(options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ describeUsers }, output] = await Promise.all([
      import("../../admin/access/users.ts"),
      import("../output/output.ts"),
    ]);
    const users = await describeUsers(admin);
    if (options.json) return output.printJson(users);
    if (users.length === 0) return;
    const rows = users.map(({ user, mechanisms }) => [user, mechanisms.map(({ mechanism }) => mechanism).join(", ")]);
    output.print(output.table(["user", "mechanisms"], rows));
  });
}

async function create(user: string, options: PasswordOptions): Promise<void> {
  const { mechanism } = options;
  if (options.password !== undefined && options.passwordStdin)
    throw new Failure("--password and --password-stdin cannot be combined.", "", ExitCode.usage);
  const given = options.passwordStdin ? await readPasswordFromStdin() : options.password;
  const { randomBytes } = await import("node:crypto");
  const password = given ?? randomBytes(PASSWORD_BYTES).toString("base64url");
  await withAdmin(options, async (admin) => {
    const [{ replacePassword }, output] = await Promise.all([
      import("../../admin/access/users.ts"),
      import("../output/output.ts"),
    ]);
    if (!options.force) await checkTarget(admin, user, options);
    for (const text of await replacePassword(admin, user, password, mechanism)) output.note(text);
    // The password is only printed if it was generated.
    const shown = given === undefined ? { password } : {};
    if (options.json) output.printJson({ user, mechanism, ...shown });
    else if (given === undefined) output.print(password);
  });
}

/** Throws a `Failure` if the password would miss its user, or if a person at a terminal wants to keep the old one. */
async function checkTarget(admin: Admin, user: string, { json }: PasswordOptions): Promise<void> {
  const { spaceMistake } = await import("../../admin/access/mistakes.ts");
  const { userExists } = await import("../../admin/access/users.ts");
  const { plainConfigsOf } = await import("../../admin/access/configured-access.ts");
  const { refuseUnlessForced } = await import("../missed-target.ts");
  const configs = await plainConfigsOf(admin, user);
  const problems = configs.map((each) => `User ${user} could still log in with PLAIN, with user_${user} in ${each}.`);
  refuseUnlessForced(problems, {}, "set only the password for SCRAM");
  refuseUnlessForced([spaceMistake("user name", user) ?? []].flat(), {}, "use it anyway");
  const { confirmLoss, isInteractive } = await import("../confirm.ts");
  if (json === true || !isInteractive() || (await userExists(admin, user)) !== true) return;
  const { note } = await import("../output/output.ts");
  note(`User ${user} exists. Its current password will stop working, and its connections will close.`);
  if (!(await confirmLoss())) throw new Failure("Nothing was changed.");
}

async function readPasswordFromStdin(): Promise<string> {
  const { decodeTextFile } = await import("../../core/config/file-text.ts");
  const bytes = Buffer.concat(await process.stdin.toArray());
  let input: string;
  try {
    input = decodeTextFile(bytes);
  } catch {
    throw new Failure("--password-stdin: standard input is not valid UTF-8.", "", ExitCode.usage);
  }
  const password = input.replace(/\r?\n$/, "");
  if (password !== "") return password;
  throw new Failure("--password-stdin: standard input is empty.", "", ExitCode.usage);
}

async function remove(user: string, options: CommonOptions & ForceOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const [{ deleteUser, deletionObstacles }, { refuseUnlessForced }, output] = await Promise.all([
      import("../../admin/access/users.ts"),
      import("../missed-target.ts"),
      import("../output/output.ts"),
    ]);
    const obstacles = await deletionObstacles(admin, user, admin.runtime.sasl?.user);
    refuseUnlessForced(obstacles, options, "delete the passwords for SCRAM anyway");
    await deleteUser(admin, user);
    if (options.json) output.printJson({ user, deleted: true });
  });
}
