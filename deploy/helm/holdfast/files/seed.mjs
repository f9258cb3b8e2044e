// Checks the passwords, and prints the seed file with those of its users. Prints nothing if there is nothing to seed.
import { existsSync, readFileSync } from "node:fs";

const readJson = (name) => JSON.parse(readFileSync(`/etc/holdfast/config/${name}`, "utf8"));
const seed = existsSync("/etc/holdfast/config/seed.json") ? readJson("seed.json") : {};
for (const user of readJson("users.json")) {
  const path = `/etc/holdfast/auth/${user}-password`;
  const password = existsSync(path) ? readFileSync(path, "utf8") : "";
  // server.properties inserts the passwords into JAAS lines, without escaping them.
  if (!/^[!-~]+$/.test(password) || /["\\]/.test(password)) {
    console.error(`The Secret needs ${user}-password, in printable ASCII without spaces, line breaks, " and \\.`);
    process.exit(2);
  }
  if (user !== "admin" && user !== "broker") seed.users = { ...seed.users, [user]: password };
}
if (Object.keys(seed).length > 0) console.log(JSON.stringify(seed));
