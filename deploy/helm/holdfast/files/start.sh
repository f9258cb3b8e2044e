#!/bin/bash
# Starts the node of this pod, or with RESTORE_CHOICE only fills its volume.
set -euo pipefail
config=/etc/holdfast/config
run=/run/holdfast

id=${POD_NAME##*-}
host=$POD_NAME.$POD_DOMAIN
export KAFKA_NODE_ID=$id
export KAFKA_PROCESS_ROLES=broker
export KAFKA_LISTENERS=CLIENT://:9092,INTERNAL://:9093
export KAFKA_ADVERTISED_LISTENERS=CLIENT://$POD_NAME.$SERVICE_DOMAIN:9092,INTERNAL://$host:9093
if ((id < CONTROLLERS)); then
  KAFKA_PROCESS_ROLES+=,controller
  KAFKA_LISTENERS+=,CONTROLLER://:9094
  KAFKA_ADVERTISED_LISTENERS+=,CONTROLLER://$host:9094
fi
if [ -n "${EXTERNAL_ADDRESSES-}" ]; then
  read -ra addresses <<< "$EXTERNAL_ADDRESSES"
  KAFKA_LISTENERS+=,EXTERNAL://:9096
  KAFKA_ADVERTISED_LISTENERS+=,EXTERNAL://${addresses[id]:?externalAccess.addresses has no entry for broker $id}
fi
if [ -e "$run/rack" ]; then
  KAFKA_BROKER_RACK=$(< "$run/rack")
  export KAFKA_BROKER_RACK
fi
if [ -e /etc/holdfast/metrics/token ]; then
  KAFKA_HOLDFAST_METRICS_TOKEN=$(< /etc/holdfast/metrics/token)
  export KAFKA_HOLDFAST_METRICS_TOKEN
fi
# A sandboxed pod may not see its control group.
if ((MEMORY_LIMIT_MB >= 256)) && [[ $(< "$config/server.properties") != *holdfast.memory.limit.bytes=* ]]; then
  export KAFKA_HOLDFAST_MEMORY_LIMIT_BYTES=${KAFKA_HOLDFAST_MEMORY_LIMIT_BYTES-$((MEMORY_LIMIT_MB * 1048576))}
fi

rm -f "$HOLDFAST_READY_FILE"
node "$config/seed.mjs" > "$run/seed.json"

# A pod that both restored and served would restore again on a replaced volume, and two restores must never meet.
if [ -n "${RESTORE_CHOICE-}" ]; then
  holdfast backup restore "$RESTORE_FROM" "$RESTORE_CHOICE" --config "$config/server.properties" \
    ${RESTORE_INCOMPLETE:+--allow-incomplete}
  touch "$HOLDFAST_READY_FILE"
  trap 'exit 0' TERM
  sleep infinity &
  wait
  exit
fi

if [ -s "$run/seed.json" ]; then export HOLDFAST_SEED_FILE=$run/seed.json; fi
exec holdfast serve --container --config "$config/server.properties"
