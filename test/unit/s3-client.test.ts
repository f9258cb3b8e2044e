import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { type TestContext, test } from "node:test";
import { parseS3Location } from "../../src/backup/s3-location.ts";
import { S3Client } from "../../src/runtime/objects/s3-client.ts";
import type { S3Error } from "../../src/runtime/objects/s3-errors.ts";
import { PART_BYTES, S3Upload } from "../../src/runtime/objects/s3-upload.ts";
import { MockS3, type S3Call } from "../support/mock-s3.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret" };
const SMALL = randomBytes(5000);
const LARGE = Buffer.alloc(PART_BYTES + 5000, randomBytes(4099));

async function setUp(context: TestContext): Promise<{ s3: MockS3; client: S3Client }> {
  const s3 = await MockS3.start(context);
  return { s3, client: new S3Client(parseS3Location("s3://bucket", { ...KEYS, AWS_ENDPOINT_URL: s3.endpoint })) };
}

async function upload(client: S3Client, bytes: Buffer, afterWrite = async (): Promise<void> => {}): Promise<void> {
  const started = new S3Upload(client, "object", bytes.length);
  for (let at = 0; at < bytes.length; at += 3_000_000)
    await started.write(bytes.subarray(at, at + 3_000_000)).then(afterWrite);
  await started.finish();
}

const isPut = ({ method }: S3Call): boolean => method === "PUT";
const isCompletion = ({ method, query }: S3Call): boolean => method === "POST" && query.has("uploadId");
const flipBit = ({ body }: S3Call): void => {
  body[0] ^= 1;
};

for (const [size, bytes] of Object.entries({ small: SMALL, large: LARGE })) {
  test(`a ${size} upload that the server rejects as damaged is repeated, and is not read back`, async (context) => {
    const { s3, client } = await setUp(context);
    s3.once(isPut, flipBit);
    await upload(client, bytes);
    assert.ok(s3.objects.get("object")?.equals(bytes));
    assert.ok(s3.calls.every(({ method }) => method !== "GET"));
  });

  test(`a ${size} upload succeeds if ETags are not checksums`, async (context) => {
    const { s3, client } = await setUp(context);
    s3.hasMd5Etags = false;
    await upload(client, bytes);
    assert.ok(s3.objects.get("object")?.equals(bytes));
  });

  test(`no request of a ${size} upload stays open between two writes`, async (context) => {
    const { s3, client } = await setUp(context);
    await upload(client, bytes, async () => {
      await client.list("");
      assert.equal(s3.openRequests, 0);
    });
  });
}

for (const hasMd5Etags of [true, false]) {
  test(`damage that the server accepts is noticed, ${hasMd5Etags ? "with" : "without"} checksums as ETags`, async (context) => {
    const { s3, client } = await setUp(context);
    Object.assign(s3, { checksMd5: false, hasMd5Etags });
    for (const method of ["put", "create"] as const) {
      s3.once(isPut, flipBit);
      await client[method](method, SMALL);
      assert.deepEqual(s3.objects.get(method), SMALL);
    }
    s3.once(isPut, flipBit);
    await assert.rejects(upload(client, LARGE), /accepted s3:\/\/bucket\/object, but does not return the bytes/);
  });
}

test("an object is read into the caller's memory if it fits, and is whole if it does not", async (context) => {
  const { client } = await setUp(context);
  const bytes = LARGE.subarray(0, 300_000);
  await client.put("object", bytes);
  for (const size of [0, 150_000, 299_999, 300_000, 400_000]) {
    const memory = new Uint8Array(size + 7).subarray(7);
    const read = await client.get("object", memory);
    assert.ok(read.equals(bytes), String(size));
    assert.equal(read.buffer === memory.buffer, size >= bytes.length);
  }
});

test("an object that the server acknowledges but does not store is sent again", async (context) => {
  const { s3, client } = await setUp(context);
  s3.once(isPut, ({ response }) => response.end());
  await client.put("object", SMALL);
  assert.deepEqual(s3.objects.get("object"), SMALL);
});

test("an upload survives an error after status 200, and the loss of its last response", async (context) => {
  const { s3, client } = await setUp(context);
  const loseResponse = (call: S3Call): void => {
    call.response.destroy();
    s3.serve(call);
  };
  for (const fault of [(call: S3Call) => call.fail(200, "InternalError"), loseResponse]) {
    s3.objects.clear();
    s3.once(isCompletion, fault);
    await upload(client, LARGE);
    assert.ok(s3.objects.get("object")?.equals(LARGE));
  }
});

test("an incomplete upload cannot finish, and leaves no parts", async (context) => {
  const { s3, client } = await setUp(context);
  const started = new S3Upload(client, "object", LARGE.length + 1);
  await started.write(LARGE);
  await assert.rejects(started.finish(), /must have \d+ bytes/);
  assert.equal(s3.uploads.size, 1);
  await started.abort();
  assert.deepEqual([s3.uploads.size, s3.objects.size], [0, 0]);
});

test("every kind of request is repeated after a transient error", async (context) => {
  const { s3, client } = await setUp(context);
  const faults: ((call: S3Call) => void)[] = [
    ({ fail }) => fail(409, "ConditionalRequestConflict"),
    ({ fail }) => fail(503, "SlowDown"),
    ({ response }) => response.destroy(),
    ({ response }) => response.writeHead(206, { "content-range": "bytes 1-2/5000" }).end("ab"),
    ({ response }) => response.end("<ListBucketResult><Contents>"),
    ({ fail }) => fail(400, "RequestTimeout"),
  ];
  s3.intercept = (call) => s3.calls.length % 2 === 1 && faults.shift()?.(call);
  await client.create("object", SMALL);
  await client.put("object", SMALL);
  assert.deepEqual(await client.get("object"), SMALL);
  const into = Buffer.alloc(10);
  assert.equal(await client.readRange("object", 1, into), 10);
  assert.deepEqual(into, SMALL.subarray(1, 11));
  assert.equal((await client.list("")).length, 1);
  await client.remove("object");
  assert.deepEqual([s3.objects.size, faults.length], [0, 0]);
});

for (const hasListV2 of [true, false]) {
  test(`a listing of version ${hasListV2 ? 2 : 1} has all pages, with any characters in the keys`, async (context) => {
    const { s3, client } = await setUp(context);
    Object.assign(s3, { hasListV2, pageKeys: 2 });
    const prefix = "env=prod/a b+c&d<'%?#ü/";
    for (const name of "abcde") await client.put(prefix + name, SMALL);
    assert.deepEqual(
      (await client.list(prefix)).map(({ name }) => name),
      [..."abcde"],
    );
  });
}

test("a listing that cannot be completed is an error", async (context) => {
  const { s3, client } = await setUp(context);
  const pages: [string, RegExp][] = [
    ["<IsTruncated>true</IsTruncated>", /an incomplete list/],
    ["<IsTruncated>true</IsTruncated><Contents><Key>p/a</Key></Contents>", /an incomplete list/],
    ["<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>", /an incomplete list/],
    ["<IsTruncated>false</IsTruncated><Contents><Key>other</Key></Contents>", /does not start with "p\/"/],
  ];
  for (const [page, expected] of pages) {
    s3.intercept = ({ response }) => response.end(`<ListBucketResult>${page}</ListBucketResult>`);
    await assert.rejects(client.list("p/"), expected);
  }
  s3.intercept = ({ response }) => response.end("<html>Welcome</html>");
  await assert.rejects(client.list("p/"), /no list of objects/);
});

test("a permanent error is not repeated, and its advice names the cause", async (context) => {
  const { s3, client } = await setUp(context);
  const cases: [number, string, Record<string, string>, RegExp][] = [
    [400, "ExpiredToken", {}, /has expired; renew AWS_SESSION_TOKEN/],
    [403, "InvalidAccessKeyId", {}, /does not know AWS_ACCESS_KEY_ID/],
    [403, "SignatureDoesNotMatch", {}, /AWS_SECRET_ACCESS_KEY belongs to/],
    [403, "RequestTimeTooSkewed", { date: new Date(0).toUTCString() }, /clock, which is \d+ minutes ahead/],
    [301, "PermanentRedirect", { "x-amz-bucket-region": "ap-south-1" }, /is in ap-south-1; set AWS_REGION/],
    [403, "AccessDenied", { "x-amz-bucket-region": "us-east-1" }, /the right s3:GetObject/],
    [403, "InvalidObjectState", {}, /is archived/],
    [400, "KMS.DisabledException", {}, /KMS key/],
    [404, "NoSuchBucket", {}, /Create the bucket bucket/],
    [503, "SlowDown", { "retry-after": "3600" }, /limits the rate/],
  ];
  for (const [status, code, headers, expected] of cases) {
    s3.intercept = ({ fail }) => fail(status, code, headers);
    await assert.rejects(client.get("object"), ({ message, advice }: S3Error) => {
      assert.match(advice, expected);
      return message.endsWith(`status ${status} ${code}`);
    });
  }
  assert.equal(s3.calls.length, cases.length);
});

test("a bucket's address follows its region, its endpoint and the path style", () => {
  const virtual = { HOLDFAST_S3_PATH_STYLE: "false" };
  const cases: [Record<string, string>, string][] = [
    [{}, "https://bucket.s3.us-east-1.amazonaws.com"],
    [{ AWS_REGION: "cn-north-1" }, "https://bucket.s3.cn-north-1.amazonaws.com.cn"],
    [{ AWS_REGION: "eusc-de-east-1" }, "https://bucket.s3.eusc-de-east-1.amazonaws.eu"],
    [{ HOLDFAST_S3_PATH_STYLE: "true" }, "https://s3.us-east-1.amazonaws.com/bucket"],
    [{ AWS_ENDPOINT_URL: "https://s3.example" }, "https://s3.example/bucket"],
    [{ AWS_ENDPOINT_URL: "https://s3.example", ...virtual }, "https://bucket.s3.example"],
    [{ AWS_ENDPOINT_URL: "http://127.0.0.1:9", ...virtual }, "http://127.0.0.1:9/bucket"],
  ];
  for (const [variables, url] of cases)
    assert.equal(parseS3Location("s3://bucket", { ...KEYS, ...variables }).bucketUrl, url);
});

test("a prefix may have any characters that do not change its meaning", () => {
  for (const prefix of ["env=prod/kafka", ".hidden/a..b", "a b/ü+"])
    assert.equal(parseS3Location(`s3://bucket/${prefix}`, KEYS).keyPrefix, `${prefix}/`);
  for (const prefix of ["a//b", "/a", "a/./b", "a/..", "a\nb"])
    assert.throws(() => parseS3Location(`s3://bucket/${prefix}`, KEYS), /is invalid/);
});
