// The gift cards that a buyer enters in the checkout. They pay after the order is placed, like any method.

import type { GiftCardBalance, PaymentMethod } from '@sdk';
import { computed, ref } from 'vue';
import { call } from '@/lib/api';
import { cardReason } from '@/lib/reasons';
import { isTransfer } from './methods';
import { cart } from './purchase';

/** These methods would hold or demand the whole total at once, so they begin after the cards have paid. */
const followsCards = (method: string) => isTransfer(method) || ['cash_on_delivery', 'balance'].includes(method);

export const payByCard = (order_no: string, card: GiftCardBalance) =>
  call('POST /orders/{order_no}/gift-cards', { path: { order_no }, body: { code: card.code! } });

export function useGiftCards() {
  const entered = ref<GiftCardBalance[]>([]);
  const payable = computed(() => cart.value?.payable_by_gift_cards);
  const covered = computed(() => {
    const balances = entered.value.reduce((sum, card) => sum + card.balance.amount, 0);
    return Math.min(balances, payable.value?.amount ?? 0);
  });

  const remove = (card: GiftCardBalance) => (entered.value = entered.value.filter(one => one.code !== card.code));

  function add(card: GiftCardBalance) {
    if (card.balance.currency !== payable.value?.currency) throw new Error(cardReason('CURRENCY'));
    entered.value = [...remove(card), card];
  }

  const provider = (method?: PaymentMethod) => (covered.value && (!method || followsCards(method)) ? 'gift_card' : method);

  /** Returns whether only the `rest` that the buyer has seen is left to pay. */
  async function pay(order_no: string, rest: number, method?: PaymentMethod): Promise<boolean> {
    for (const card of entered.value) {
      const { amount_due, status } = await payByCard(order_no, card);
      if (!amount_due?.amount || ['DEPOSIT_PAID', 'AWAITING_BALANCE'].includes(status)) return true;
      if (amount_due.amount > rest) continue;

      if (method && followsCards(method)) await call('POST /payments', { body: { order_no, provider: method } });
      return true;
    }
    return false;
  }

  return { entered, payable, covered, add, remove, provider, pay };
}
