import { BUCKET, S3_KEYS, startS3Server } from "../../test/support/s3-server.ts";
import { distantStore } from "../standby/distant-store.ts";
import { produceShipments } from "./copies.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

const ACTIONS = ["create", "verify", "restore"];
const DISTANCES = ["on loopback", "30 ms away"];
export const S3_TASKS = DISTANCES.flatMap((distance) => ACTIONS.map((action) => `backup ${action}, S3 ${distance}`));

/** As many transfers at a time as a backup has. Like a backup, it retries while SeaweedFS is short of volumes. */
const CURL = `curl --silent --show-error --fail --fail-early --retry 3 --noproxy '*' \
  --parallel --parallel-immediate --parallel-max 8 \
  --aws-sigv4 aws:amz:us-east-1:s3 --user ${S3_KEYS.accessKeyId}:${S3_KEYS.secretAccessKey} \
  --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD'`;

/**
 * Backs up a topic of `count` records to SeaweedFS, verifies it and restores it, beside `curl` with the same objects.
 * The figures are elapsed time, because a distant store is waited for.
 */
export async function compareS3(count: number): Promise<Comparisons> {
  await using servers = new AsyncDisposableStack();
  const server = servers.adopt(await startS3Server(), (each) => each.stop());
  const distant = servers.adopt(await distantStore(server.endpoint), async (each) => void (await each.close()));
  const endpoints = [server.endpoint, distant.variables.AWS_ENDPOINT_URL_S3];
  return await Workbench.run(["--topic", "shipments:1"], async (bench) => {
    await produceShipments(bench, count);
    await bench.cost("holdfast backup create saved");
    const names = (await bench.shell("ls saved/objects")).output.trim().split("\n");
    const objects = `{${names.join()}}`;
    const upload = (url: string): string =>
      `${CURL} ${names.map((name) => `--upload-file saved/objects/${name} ${url}${name}`).join(" ")}`;
    const results: Comparisons = {};
    for (const [at, endpoint] of endpoints.entries()) {
      const variables = Object.entries({ ...distant.variables, AWS_ENDPOINT_URL_S3: endpoint });
      const elapsed = async (line: string): Promise<number> => {
        const begin = performance.now();
        await bench.cost(`export ${variables.map((each) => each.join("=")).join(" ")}; ${line}`);
        return (performance.now() - begin) / 1000;
      };
      const [ours, theirs] = [`s3://${BUCKET}/ours-${at}`, `${endpoint}/${BUCKET}/curl-${at}/`];
      // SeaweedFS creates its volumes during the first uploads.
      if (at === 0) await elapsed(upload(`${endpoint}/${BUCKET}/first/`));
      const lines = {
        create: [`holdfast backup create ${ours}`, upload(theirs)],
        verify: [`holdfast backup verify ${ours}`, `${CURL} '${theirs}${objects}'`],
        restore: [
          `holdfast backup restore ${ours} --data-dir new-${at}`,
          `${CURL} --create-dirs --output 'copy-${at}/#1' '${theirs}${objects}'; sync copy-${at}/*`,
        ],
      };
      for (const [action, [own, peer]] of Object.entries(lines))
        results[`backup ${action}, S3 ${DISTANCES[at]}`] = { ours: await elapsed(own), peer: await elapsed(peer) };
    }
    return results;
  });
}
