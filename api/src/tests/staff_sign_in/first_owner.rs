//! The password that `agora init` prints.

use super::*;

const PRINTED: &str = "the printed password";

async fn new_shop() -> Bench {
    let owner =
        crate::FirstOwner { email: ADA.to_owned(), password_hash: crate::hash_password(PRINTED, &[7; 16]).unwrap() };
    Bench::with(ApiConfig { first_owner: Some(owner), ..ApiConfig::default() }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn it_works_after_other_staff_and_does_not_return_when_its_address_is_free() {
    let bench = new_shop().await;
    let (other, _) = bench.staff("bob@example.com", "OWNER").await;
    bench.write(change_member(&other, &json!({"name": "Bob"}))).await.expect(200);
    let owner = bench.send(login(ADA, PRINTED)).await.expect(200)["staff"].clone();
    assert_eq!(owner["role"], "OWNER");
    for change in [json!({"status": "DISABLED"}), json!({"email": "left@example.com"})] {
        bench.write(change_member(&text(&owner["id"]), &change)).await.expect(200);
        bench.send(login(ADA, PRINTED)).await.expect(401);
    }
    bench.staff(ADA, "SUPPORT").await;
    bench.send(login(ADA, PRINTED)).await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn it_makes_an_owner_of_an_unused_member_with_its_address() {
    let bench = new_shop().await;
    let (id, generated) = bench.staff(ADA, "SUPPORT").await;
    bench.send(login(ADA, "another password")).await.expect(401);
    let owner = bench.send(login(ADA, PRINTED)).await.expect(200)["staff"].clone();
    assert_eq!((&owner["id"], &owner["role"]), (&json!(id), &json!("OWNER")));
    bench.send(login(ADA, &generated)).await.expect(401);
    bench.write(post(&format!("/api/v2/staff/{id}/reset-password"), json!({}))).await.expect(200);
    bench.send(login(ADA, PRINTED)).await.expect(401);
}

#[tokio::test(flavor = "multi_thread")]
async fn it_does_not_take_over_a_member_who_has_signed_in() {
    let bench = new_shop().await;
    let (_, generated) = bench.staff(ADA, "OWNER").await;
    let (_, session) = bench.sign_in(ADA, &generated).await;
    bench.send(with_cookie("/api/v2/auth/logout", &cookie(&session))).await.expect(200);
    bench.send(login(ADA, PRINTED)).await.expect(401);
    bench.sign_in(ADA, &generated).await;
}
