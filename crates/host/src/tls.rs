//! The TLS certificate, which can be reloaded.

use crate::Failure;
use rustls::{
    ServerConfig,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

pub struct Certificate {
    config: Mutex<Arc<ServerConfig>>,
    cert: PathBuf,
    key: PathBuf,
}

impl Certificate {
    /// Reads a certificate and its key.
    pub fn read((cert, key): (PathBuf, PathBuf)) -> Result<Self, Failure> {
        match read(&cert, &key) {
            Ok(config) => Ok(Self { config: Mutex::new(config), cert, key }),
            Err(error) => Err(Failure::Tls { cert, key, error }),
        }
    }

    /// Reads both files again. Existing connections continue. After an error, the old certificate stays in use.
    pub fn reload(&self) -> Result<(), Failure> {
        let failure = |error| Failure::Tls { cert: self.cert.clone(), key: self.key.clone(), error };
        let config = read(&self.cert, &self.key).map_err(failure)?;
        *self.config.lock().unwrap_or_else(PoisonError::into_inner) = config;
        Ok(())
    }

    /// Returns the TLS settings for a new connection.
    pub fn config(&self) -> Arc<ServerConfig> {
        self.config.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

fn read(cert: &Path, key: &Path) -> io::Result<Arc<ServerConfig>> {
    let chain = CertificateDer::pem_file_iter(cert).and_then(Iterator::collect).map_err(io::Error::other)?;
    let key = PrivateKeyDer::from_pem_file(key).map_err(io::Error::other)?;
    #[allow(deprecated, reason = "rustls prefers a provider with post-quantum algorithms, but WebRTC brings ring")]
    let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()));
    let config = config.with_safe_default_protocol_versions().map_err(io::Error::other)?;
    let mut config = config.with_no_client_auth().with_single_cert(chain, key).map_err(io::Error::other)?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(config))
}
