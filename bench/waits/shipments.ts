// The records of these rows, of about 900 bytes each, and their schema in each format.

export type Format = "Avro" | "Protobuf" | "JSON Schema" | "flat Avro";

const PHRASES = [
  "Leave it at the back door. ",
  "Bitte beim Nachbarn in der Mühlstraße abgeben. ",
  'Ring "twice", then wait. ',
];
const CITIES = ["Lisboa", "København", "Kraków", "Leeds", "東京"];

export function shipment(id: number): Record<string, unknown> {
  const address = (at: number): object => ({
    city: CITIES[at % CITIES.length],
    street: `${at % 977} Harbour Road`,
    position: { latitude: (at % 9000) / 100 + 0.25, longitude: -(at % 17_000) / 100 - 0.125 },
  });
  return {
    ...flatShipment(id),
    reference: id % 2 === 0 ? `R-${id}` : null,
    route: { from: address(id), to: address(7 * id) },
    scans: Object.fromEntries(Array.from({ length: 1 + (id % 5) }, (_, at) => [`depot-${(id + at) % 40}`, id + at])),
    parcels: Array.from({ length: id % 4 }, (_, at) => ({ code: `P${id}-${at}`, grams: 1 + ((31 * id) % 20_000) })),
  };
}

/** The fields that fit into a CSV row. */
export function flatShipment(id: number): Record<string, string | number | boolean> {
  return {
    id,
    sent: 1_800_000_000_000 + 977 * id,
    state: ["PACKED", "SHIPPED", "DELIVERED"][id % 3],
    insured: id % 5 === 0,
    price: ((id * 13) % 40_000) / 100 + 0.25,
    remarks: PHRASES[id % 3].repeat(1 + (id % 29)).trim(),
  };
}

const record = (name: string, fields: Record<string, unknown>): object => ({
  type: "record",
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
});
const object = (properties: Record<string, unknown>): object => ({
  type: "object",
  properties,
  required: Object.keys(properties),
  additionalProperties: false,
});

const STATES = ["PACKED", "SHIPPED", "DELIVERED"];
const FLAT_FIELDS = {
  id: "long",
  sent: "long",
  state: { type: "enum", name: "State", symbols: STATES },
  insured: "boolean",
  price: "double",
  remarks: "string",
};
const POSITION = record("Position", { latitude: "double", longitude: "double" });
const ADDRESS = record("Address", { city: "string", street: "string", position: POSITION });

const AVRO = record("Shipment", {
  ...FLAT_FIELDS,
  reference: ["null", "string"],
  route: record("Route", { from: ADDRESS, to: "Address" }),
  scans: { type: "map", values: "long" },
  parcels: { type: "array", items: record("Parcel", { code: "string", grams: "int" }) },
});

const PROTOBUF = `syntax = "proto3";
message Shipment {
  enum State { PACKED = 0; SHIPPED = 1; DELIVERED = 2; }
  message Position { double latitude = 1; double longitude = 2; }
  message Address { string city = 1; string street = 2; Position position = 3; }
  message Route { Address from = 1; Address to = 2; }
  message Parcel { string code = 1; int32 grams = 2; }
  int64 id = 1; int64 sent = 2; State state = 3; bool insured = 4; double price = 5; string remarks = 6;
  oneof label { string reference = 7; int64 number = 8; }
  Route route = 9; map<string, int64> scans = 10; repeated Parcel parcels = 11;
}`;

const JSON_SCHEMA = {
  $schema: "http://json-schema.org/draft-07/schema#",
  definitions: {
    address: object({
      city: { type: "string", minLength: 1 },
      street: { type: "string" },
      position: object({ latitude: { type: "number", maximum: 91 }, longitude: { type: "number", minimum: -180 } }),
    }),
  },
  ...object({
    id: { type: "integer", minimum: 0 },
    sent: { type: "integer" },
    state: { enum: STATES },
    insured: { type: "boolean" },
    price: { type: "number" },
    remarks: { type: "string", maxLength: 2000 },
    reference: { oneOf: [{ type: "null" }, { type: "string", pattern: "^R-[0-9]+$" }] },
    route: object({ from: { $ref: "#/definitions/address" }, to: { $ref: "#/definitions/address" } }),
    scans: { type: "object", additionalProperties: { type: "integer" } },
    parcels: { type: "array", items: object({ code: { type: "string" }, grams: { type: "integer", minimum: 1 } }) },
  }),
};

export const SCHEMAS: Readonly<Record<Format, { readonly schemaType: string; readonly schema: string }>> = {
  Avro: { schemaType: "AVRO", schema: JSON.stringify(AVRO) },
  Protobuf: { schemaType: "PROTOBUF", schema: PROTOBUF },
  "JSON Schema": { schemaType: "JSON", schema: JSON.stringify(JSON_SCHEMA) },
  "flat Avro": { schemaType: "AVRO", schema: JSON.stringify(record("FlatShipment", FLAT_FIELDS)) },
};
