import type { CustomerSignedIn, NewPayment, SignInMethods } from '@sdk';

/** What differs between WeChat and Alipay. */
export interface Platform {
  /** Also the name of its payment method. */
  name: 'wechat' | 'alipay';
  readonly title: string;
  offersSignIn(methods: SignInMethods): boolean;
  signIn(): Promise<CustomerSignedIn>;
  /** Adds the phone's user to the customer who is signed in. */
  link(password?: string): Promise<unknown>;
  /** Identifies the phone's user to a payment, however the customer has signed in. */
  payer(): Promise<Partial<NewPayment>>;
  /** Opens the payment sheet. Only the shop knows whether it was paid. */
  pay(params: Record<string, string>): Promise<'FINISHED' | 'CANCELLED' | 'FAILED'>;
  /** Returns whether the buyer has accepted any. It must be called directly in a tap. */
  subscribe(templateIds: string[]): Promise<boolean>;
  /** Returns whether the buyer has confirmed the receipt in the platform's own sheet, which releases the merchant's money. */
  confirmReceipt?(orderNo: string): Promise<boolean>;
  /** The platform's own privacy guide, if it leaves showing it to the program. */
  privacy?: { ask(): Promise<void>; open(): void };
}
