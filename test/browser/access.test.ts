import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { describeAcls, EVERY_ACL } from "../../src/admin/access/acls.ts";
import { describeUsers } from "../../src/admin/access/users.ts";
import { withAdmin } from "../support/cluster.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

// Tests that the page Access warns before it does harm, in a cluster like that of `holdfast up --secure`.

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1, secure: true });
});
after(() => stage.close());

async function userNames(): Promise<string[]> {
  return (await withAdmin(stage.cluster, describeUsers)).map(({ user }) => user);
}

test("a password is replaced only after a confirmation, and never the console's own", async () => {
  const page = await stage.visit("access");
  const dialog = page.getByRole("dialog");
  const [name, save] = [dialog.getByLabel("Name", { exact: true }), dialog.getByRole("button", { name: "Save" })];
  const open = async (user: string): Promise<void> => {
    await page.getByRole("button", { name: "Create a user" }).click();
    await name.fill(user);
    await dialog.getByLabel("Password", { exact: true }).fill("secret");
  };
  await open("bob ");
  await save.click();
  await expect(dialog.getByRole("alert")).toContainText("begins or ends with whitespace");
  await name.fill("bob");
  await save.click();
  await expect(dialog).toHaveCount(0);
  await open("bob");
  await expect(save).toBeDisabled();
  await dialog.getByLabel("User bob exists").check();
  await checkLooks(page, "existing-user");
  await name.fill("admin");
  await dialog.getByLabel("User admin exists").check();
  await save.click();
  await expect(dialog.getByRole("alert")).toContainText("would lock itself out");
  await name.fill("bob");
  await dialog.getByLabel("User bob exists").check();
  await save.click();
  await expect(dialog).toHaveCount(0);
  assert.deepEqual(await userNames(), ["admin", "bob"]);

  // The page's list may be outdated, so the server checks too.
  await page.route("**/api/users", (route) =>
    route.request().method() === "POST"
      ? route.continue({ postData: { ...route.request().postDataJSON(), name: "bob" } })
      : route.continue(),
  );
  await open("carl");
  await save.click();
  await expect(dialog.getByRole("alert")).toContainText("User bob exists");
  await page.keyboard.press("Escape");
  await page.unrouteAll();
});

test("deleting the console's own user is refused, and its password still works", async () => {
  const page = await stage.visit("access");
  await page.getByRole("button", { name: "Delete admin" }).click();
  await page.getByRole("dialog").getByLabel("Name").fill("admin");
  await page.getByRole("button", { name: "Delete it" }).click();
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText(/lock itself out.*Nothing was changed/);
  await checkLooks(page, "own-user");
  await page.keyboard.press("Escape");
  assert.ok((await userNames()).includes("admin"));
});

test("an entry that would match nothing is refused with the reason", async () => {
  const page = await stage.visit("access");
  const dialog = page.getByRole("dialog");
  const create = dialog.getByRole("button", { name: "Create", exact: true });
  await page.getByRole("button", { name: "Create an entry" }).click();
  await dialog.getByLabel("Principal").fill("user:carl");
  await dialog.getByLabel("Name, or * for all").fill("shop.*");
  await expect(dialog.getByRole("alert")).toContainText('use a prefixed entry for "shop."');
  await expect(create).toBeDisabled();
  await checkLooks(page, "acl-pattern");
  await dialog.getByLabel("Name, or * for all").fill("shop");
  await create.click();
  await expect(dialog.getByRole("alert")).toContainText("as in User:carl");
  assert.deepEqual(await withAdmin(stage.cluster, (admin) => describeAcls(admin, EVERY_ACL)), []);
});
