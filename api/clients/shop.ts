// Uses the generated TypeScript client for an order, a shortage and a batch, and the types of webhooks.

import createClient from "openapi-fetch";
import type { components, paths, webhooks } from "./agora.js";

declare const process: { argv: string[] };

const [url, shopKey] = process.argv.slice(2);
const client = createClient<paths>({ baseUrl: url, headers: { Authorization: `Bearer ${shopKey}` } });

function key() {
    return { header: { "Idempotency-Key": crypto.randomUUID() } };
}

function check(isTrue: boolean, what: string, found: unknown): asserts isTrue {
    if (!isTrue) throw new Error(`${what}: ${JSON.stringify(found)}`);
}

const sku = await client.POST("/api/v2/skus", {
    params: key(),
    body: { sku_code: `TS-${crypto.randomUUID()}`, name: "shirt", price: { amount: 9_900, currency: "CNY" } },
});
check(sku.data !== undefined, "no SKU", sku.error);
const skuId = sku.data.id;
const received = await client.POST("/api/v2/stock/receive", {
    params: key(),
    body: { lines: [{ sku_id: skuId, quantity: 5 }], reason: "delivery" },
});
check(received.data?.lines[0]?.available === 5, "no stock", received);
const account = await client.POST("/api/v2/accounts", { params: key(), body: { name: "Ada", kind: "customer" } });
check(account.data !== undefined, "no account", account.error);
const userId = account.data.id;

function order(quantity: number): components["schemas"]["NewOrder"] {
    return { user_id: userId, items: [{ sku_id: skuId, quantity }] };
}

const once = key();
const placed = await client.POST("/api/v2/orders", { params: once, body: order(2) });
check(placed.data?.totals.grand_total.amount === 19_800, "no order", placed);
const repeated = await client.POST("/api/v2/orders", { params: once, body: order(2) });
check(repeated.data?.order_no === placed.data.order_no, "two orders under one key", repeated);

const short = await client.POST("/api/v2/orders", { params: key(), body: order(9) });
check(short.error?.code === "INVENTORY_SHORTAGE" && short.error.applied === false, "no shortage", short);
const shortage = short.error.details?.shortages?.[0];
check(shortage?.sku_id === skuId && shortage.available === 3, "another shortage", short.error);

const batch = await client.POST("/api/v2/orders/batch", {
    params: key(),
    body: { orders: [order(2), order(9), order(1)] },
});
const statuses = batch.data?.results.map((result) => result.status);
check(JSON.stringify(statuses) === "[201,409,201]", "another batch", batch);
check(batch.data?.results[1]?.problem?.code === "INVENTORY_SHORTAGE", "no problem in the batch", batch);

type Message = webhooks["event"]["post"]["requestBody"]["content"]["application/json"];

export function paidOrder(message: Message): string | null {
    // @ts-expect-error: there is no such type.
    if (message.type === "order.order.payed") return null;
    return message.type === "order.order.paid" ? message.data.order_no : null;
}
