import { call } from '@/lib/api';
import { t } from '@/lib/texts';
import type { Platform } from './platform';

type PaymentParams = Pick<WechatMiniprogram.RequestPaymentOption, 'timeStamp' | 'nonceStr' | 'package' | 'paySign'>;

/** WeChat's typings lack this function, and so do its old versions. */
type BusinessViews = {
  openBusinessView?(options: {
    businessType: 'weappOrderConfirm';
    extraData: { transaction_id: string };
    success(result: { extraData?: { status?: string } }): void;
    fail(): void;
  }): void;
};

/** Returns the payments of an order that WeChat withholds until the receipt. A presale has two. */
async function withheldTransactions(order_no: string): Promise<string[]> {
  const { shipping_app_ids } = await call('GET /storefront/checkout');
  if (!shipping_app_ids.includes(BUILD.appId)) return [];

  const { data } = await call('GET /payments', { query: { order_no, provider: 'wechat' } });
  const paidHere = data.filter(one => one.scene === 'JSAPI' && (one.app_id ?? BUILD.appId) === BUILD.appId);
  return paidHere.flatMap(one => (one.paid_at && one.refunded.amount < one.amount.amount && one.transaction_id) || []);
}

const confirmTransaction = (host: BusinessViews, transaction_id: string) =>
  new Promise<boolean>(done => {
    if (!host.openBusinessView) return done(false);
    host.openBusinessView({
      businessType: 'weappOrderConfirm',
      extraData: { transaction_id },
      success: ({ extraData }) => done(extraData?.status === 'success'),
      fail: () => done(false),
    });
  });

export function wechat(host: WechatMiniprogram.Wx & BusinessViews): Platform {
  const app_id = BUILD.appId;
  const code = () => new Promise<string>((done, fail) => host.login({ success: result => done(result.code), fail }));

  return {
    name: 'wechat',
    get title() {
      return t('WeChat');
    },
    offersSignIn: methods => methods.wechat_apps.some(app => app.app_id === app_id),
    signIn: async () => call('POST /auth/wechat', { body: { app_id, code: await code(), session: 'token' } }),
    link: async current_password =>
      call('POST /me/identities/wechat', { body: { app_id, code: await code(), current_password } }),

    async payer() {
      const { openid_proof } = await call('POST /auth/wechat/openid', { body: { app_id, code: await code() } });
      return { app_id, openid_proof };
    },

    pay: params =>
      new Promise(done =>
        host.requestPayment({
          ...(params as PaymentParams),
          success: () => done('FINISHED'),
          fail: ({ errMsg }) => done(errMsg.includes('cancel') ? 'CANCELLED' : 'FAILED'),
        }),
      ),

    async subscribe(tmplIds) {
      const answers = await new Promise<Record<string, string>>((success, fail) =>
        host.requestSubscribeMessage({ tmplIds, success, fail }),
      );
      const template_ids = tmplIds.filter(id => answers[id]?.startsWith('accept'));
      if (template_ids.length) await call('POST /me/wechat-subscriptions', { body: { template_ids } });
      return template_ids.length > 0;
    },

    async confirmReceipt(orderNo) {
      // A closed shop shows no settings. WeChat then confirms by itself after some days.
      const ids = await withheldTransactions(orderNo).catch(() => []);
      for (const id of ids) if (!(await confirmTransaction(host, id))) return false;
      return ids.length > 0;
    },

    privacy: {
      ask: () =>
        new Promise((done, refuse) => {
          // Old versions of WeChat have no such prompt.
          if (!host.requirePrivacyAuthorize) return done();
          host.requirePrivacyAuthorize({
            success: () => done(),
            fail: () => refuse(new Error(t('Please accept the privacy guide to sign in.'))),
          });
        }),
      open: () => host.openPrivacyContract({}),
    },
  };
}
