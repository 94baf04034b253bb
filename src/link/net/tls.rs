//! The TLS settings of native websockets and feeds.

use futures_rustls::{
    TlsConnector,
    rustls::{ClientConfig, Error, RootCertStore, crypto::ring},
};
use std::{
    io,
    sync::{Arc, OnceLock},
};

/// Returns a connector that trusts this machine's certificate authorities and Mozilla's. It names its cryptography,
/// because rustls panics if it has to choose between the providers of several crates.
pub(crate) fn connector() -> TlsConnector {
    static CONFIG: OnceLock<Arc<ClientConfig>> = OnceLock::new();
    let config = CONFIG.get_or_init(|| {
        let mut roots = RootCertStore { roots: webpki_roots::TLS_SERVER_ROOTS.to_vec() };
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        #[allow(deprecated, reason = "later versions of rustls prefer a provider with post-quantum algorithms")]
        let builder = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()));
        let builder = builder.with_safe_default_protocol_versions().expect("ring supports the default versions");
        Arc::new(builder.with_root_certificates(roots).with_no_client_auth())
    });
    TlsConnector::from(config.clone())
}

/// Returns what is wrong with the server's certificate, if that caused the error.
pub(crate) fn certificate_problem(error: &io::Error) -> Option<String> {
    match error.get_ref()?.downcast_ref()? {
        Error::InvalidCertificate(problem) => Some(problem.to_string()),
        _ => None,
    }
}
