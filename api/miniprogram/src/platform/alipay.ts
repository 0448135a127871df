import { call } from '@/lib/api';
import { t } from '@/lib/texts';
import type { Platform } from './platform';

/** Paid, in progress, and unknown. */
const FINISHED = ['9000', '8000', '6004'];
const CANCELLED = '6001';

export function alipay(host: typeof my): Platform {
  const code = () =>
    new Promise<string>((done, fail) =>
      host.getAuthCode({ scopes: 'auth_base', success: result => done(result.authCode), fail }),
    );

  return {
    name: 'alipay',
    get title() {
      return t('Alipay');
    },
    offersSignIn: methods => !!methods.alipay_app_id,
    signIn: async () => call('POST /auth/alipay', { body: { code: await code(), session: 'token' } }),
    link: async current_password => call('POST /me/identities/alipay', { body: { code: await code(), current_password } }),

    async payer() {
      const { openid_proof } = await call('POST /auth/alipay/openid', { body: { code: await code() } });
      return { openid_proof };
    },

    async pay({ tradeNO }) {
      // Alipay calls `success` also when nothing was paid.
      const result = await new Promise<string>(done =>
        host.tradePay({ tradeNO, success: ({ resultCode }) => done(String(resultCode)), fail: () => done('') }),
      );
      if (result === CANCELLED) return 'CANCELLED';
      return FINISHED.includes(result) ? 'FINISHED' : 'FAILED';
    },

    async subscribe(entityIds) {
      const template_ids = await new Promise<string[]>(done =>
        host.requestSubscribeMessage({
          entityIds,
          success: ({ result }) => done(result?.subscribedEntityIds ?? []),
          fail: () => done([]),
        }),
      );
      if (template_ids.length) await call('POST /me/alipay-subscriptions', { body: { template_ids } });
      return template_ids.length > 0;
    },
  };
}
