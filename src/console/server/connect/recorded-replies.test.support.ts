import type { Reply } from "../mock-service.test.support.ts";

/**
 * Replies of a Kafka Connect 4.3.1 worker, without the configs that all connectors share. The plugin
 * ShopSource defines `shop.login` (PASSWORD), `shop.port` (INT) and `shop.unchecked` (STRING), and
 * its `validate()` leaves out the last of them. The validated config had `shop.port=x`.
 */
export const RECORDED = {
  definitions: {
    status: 200,
    answer: [
      {
        name: "shop.login",
        type: "PASSWORD",
        required: false,
        default_value: null,
        importance: "HIGH",
        documentation: "",
        group: null,
        order_in_group: -1,
        width: "NONE",
        display_name: "shop.login",
        dependents: [],
      },
      {
        name: "shop.port",
        type: "INT",
        required: false,
        default_value: "1",
        importance: "HIGH",
        documentation: "",
        group: null,
        order_in_group: -1,
        width: "NONE",
        display_name: "shop.port",
        dependents: [],
      },
      {
        name: "shop.unchecked",
        type: "STRING",
        required: false,
        default_value: "",
        importance: "HIGH",
        documentation: "",
        group: null,
        order_in_group: -1,
        width: "NONE",
        display_name: "shop.unchecked",
        dependents: [],
      },
    ],
  },
  unknownPlugin: {
    status: 404,
    answer: {
      error_code: 404,
      message: "Unknown plugin Gone.",
    },
  },
  validation: {
    status: 200,
    answer: {
      name: "ShopSource",
      error_count: 1,
      groups: [
        "Common",
        "Transforms",
        "Predicates",
        "Error Handling",
        "Topic Creation",
        "Exactly Once Support",
        "offsets.topic",
      ],
      configs: [
        {
          definition: {
            name: "shop.login",
            type: "PASSWORD",
            required: false,
            default_value: null,
            importance: "HIGH",
            documentation: "",
            group: null,
            order_in_group: -1,
            width: "NONE",
            display_name: "shop.login",
            dependents: [],
          },
          value: {
            name: "shop.login",
            value: "[hidden]",
            recommended_values: [],
            errors: [],
            visible: true,
          },
        },
        {
          definition: {
            name: "shop.port",
            type: "INT",
            required: false,
            default_value: "1",
            importance: "HIGH",
            documentation: "",
            group: null,
            order_in_group: -1,
            width: "NONE",
            display_name: "shop.port",
            dependents: [],
          },
          value: {
            name: "shop.port",
            value: null,
            recommended_values: [],
            errors: ["Invalid value x for configuration shop.port: Not a number of type INT"],
            visible: true,
          },
        },
        {
          definition: {
            name: "shop.unchecked",
            type: "STRING",
            required: false,
            default_value: "",
            importance: "HIGH",
            documentation: "",
            group: null,
            order_in_group: -1,
            width: "NONE",
            display_name: "shop.unchecked",
            dependents: [],
          },
          value: null,
        },
      ],
    },
  },
  created: {
    status: 201,
    answer: {
      name: "shop",
      config: {
        "connector.class": "ShopSource",
        "shop.login": "canary",
        name: "shop",
      },
      tasks: [],
      type: "source",
    },
  },
  statusOfNew: {
    status: 404,
    answer: {
      error_code: 404,
      message: "No status found for connector shop",
    },
  },
  config: {
    status: 200,
    answer: {
      "connector.class": "ShopSource",
      name: "shop",
      "shop.login": "canary",
    },
  },
  duplicate: {
    status: 409,
    answer: {
      error_code: 409,
      message: "Connector shop already exists",
    },
  },
} satisfies Record<string, Reply>;
