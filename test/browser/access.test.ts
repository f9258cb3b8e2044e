import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { createAcl, describeAcls, EVERY_ACL } from "../../src/admin/access/acls.ts";
import { describeUsers } from "../../src/admin/access/users.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { withAdmin } from "../support/cluster.ts";
import { DeadLetterTopic } from "../support/dead-letters.ts";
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

test("a resend and a restore that would give records new readers need a consent for that topic", async () => {
  await withAdmin(stage.cluster, async (admin) => {
    await alterConfigs(admin, { type: "broker", name: "" }, [{ name: "holdfast.undo.window.ms", value: "3600000" }]);
    const resource = { resourceType: "topic", resourceName: "open", patternType: "prefixed" } as const;
    await createAcl(admin, {
      ...resource,
      principal: "User:intern",
      host: "*",
      operation: "read",
      permission: "allow",
    });
    const wages = await DeadLetterTopic.create(admin, "wages", 1);
    const open = await DeadLetterTopic.create(admin, "open", 1);
    await wages.add([{ value: "ann earns 9" }]);

    const page = await stage.visit("topics?topic=wages-dlt&tab=messages");
    const dialog = page.getByRole("dialog");
    const consent = dialog.getByLabel("Allow new readers");
    await page.getByRole("link", { name: "Dead letters" }).click();
    await page.getByRole("button", { name: "Open 0@0" }).click();
    await dialog.getByLabel("To topic").selectOption("open");
    await expect(dialog).toContainText(/let User:intern read open.*select “Allow new readers”/);
    await consent.check();
    await dialog.getByRole("button", { name: "Send 1 record" }).click();
    await dialog.getByText("Sent 1 dead letter to open.").waitFor();

    await deleteTopicAndWait(admin, wages.topic);
    await stage.visit("undo");
    const [name, restore] = [
      dialog.getByLabel("Name of the restored topic"),
      dialog.getByRole("button", { name: "Restore", exact: true }),
    ];
    await page.getByRole("button", { name: "Restore wages-dlt" }).click();
    await name.fill("open-copy");
    await expect(consent).toHaveCount(0);
    await restore.click();
    await expect(dialog.getByRole("alert")).toContainText(/let User:intern read open-copy.*or allow new readers/);
    await consent.check();
    await name.fill("open-other");
    await expect(consent).toHaveCount(0);
    await name.fill("open-copy");
    await restore.click();
    await expect(dialog).toHaveCount(0);
    for (const topic of ["open", "open-copy"])
      assert.deepEqual(
        (await open.read(topic)).map(({ value }) => value),
        ["ann earns 9"],
      );
  });
});
