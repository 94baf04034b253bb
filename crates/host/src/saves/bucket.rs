//! Opens an S3 bucket. That sends no request, so only wrong settings can fail here.

use super::storage::AnyError;
use object_store::{
    ClientConfigKey, ObjectStore, RetryConfig,
    aws::{AmazonS3Builder, AmazonS3ConfigKey},
    prefix::PrefixStore,
};
use reqwest::Url;
use std::time::Duration;

pub fn open(bucket_and_prefix: &str) -> Result<Box<dyn ObjectStore>, AnyError> {
    let (bucket, prefix) = bucket_and_prefix.split_once('/').unwrap_or((bucket_and_prefix, ""));
    if !is_name(bucket) {
        return Err("write `s3://BUCKET`, and put the server's address into AWS_ENDPOINT".into());
    }
    let builder = AmazonS3Builder::from_env().with_bucket_name(bucket);
    // Otherwise, the client would ask a cloud's metadata address for credentials.
    if builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_none() {
        return Err("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY".into());
    }
    check_address(&builder)?;
    // This fails only if the program has chosen a provider already.
    #[allow(deprecated, reason = "rustls prefers a provider with post-quantum algorithms, but WebRTC brings ring")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    // Players give up after a few seconds, and try again by themselves.
    let retries = RetryConfig { max_retries: 2, retry_timeout: Duration::from_secs(5), ..RetryConfig::default() };
    Ok(Box::new(PrefixStore::new(builder.with_retry(retries).build()?, prefix)))
}

/// The client would notice these mistakes only when it sends a request.
fn check_address(builder: &AmazonS3Builder) -> Result<(), AnyError> {
    if builder.get_config_value(&AmazonS3ConfigKey::Region).is_some_and(|region| !is_name(&region)) {
        return Err("AWS_REGION has to be a name such as `eu-central-1`".into());
    }
    let endpoint = builder.get_config_value(&AmazonS3ConfigKey::S3Endpoint);
    let Some(endpoint) = endpoint.or_else(|| builder.get_config_value(&AmazonS3ConfigKey::Endpoint)) else {
        return Ok(());
    };
    let allows_http = builder
        .get_config_value(&AmazonS3ConfigKey::Client(ClientConfigKey::AllowHttp))
        .is_some_and(|value| ["1", "true", "on", "yes", "y"].contains(&value.to_ascii_lowercase().as_str()));
    let url = Url::parse(&endpoint).ok().filter(|_| endpoint.parse::<axum::http::Uri>().is_ok());
    match url.as_ref().map(Url::scheme) {
        Some("https") => Ok(()),
        Some("http") if allows_http => Ok(()),
        Some("http") => Err("an AWS_ENDPOINT without TLS needs AWS_ALLOW_HTTP=true".into()),
        _ => Err("AWS_ENDPOINT has to be a URL such as `https://s3.example`".into()),
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte))
}
